package dev.sluice.bulkload.store;

import dev.sluice.common.Internal;
import java.util.List;

/** Short-lived keys for a store, which replace those of the user. Thread-safe. */
@Internal
public interface VendedCredentials {
    /** The token is empty if there is none. */
    record Keys(String id, String secret, String token) {
        @Override
        public String toString() {
            return "Keys";
        }
    }

    /** A type of store that can use such keys. */
    interface Recipient {
        BlockStoreType using(VendedCredentials credentials);
    }

    /** Call this for each request. */
    Keys current() throws BlockStoreException;

    /** Reports that the store has rejected these keys, and returns whether there are others now. */
    boolean renew(Keys rejected) throws BlockStoreException;

    /** What the user should do if the store denies these keys access to a file. */
    String adviceIfDenied();

    /** Like {@link StorePlace#open}, for a store whose type is a {@link Recipient}. */
    default BlockStore open(String uri, List<String> args) throws BlockStoreException {
        return StorePlace.open(uri, args, type -> ((Recipient) type).using(this))
                .store();
    }
}
