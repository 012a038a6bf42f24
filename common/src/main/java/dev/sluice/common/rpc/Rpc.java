package dev.sluice.common.rpc;

import java.util.function.Supplier;
import org.apache.thrift.TBase;

/**
 * An RPC definition: its task code and its request and reply types.
 *
 * @param taskCode the name on the wire, at most 47 ASCII characters; the reply's name has the suffix {@code _ACK}
 * @param newRequest creates an empty request to decode into
 * @param newReply creates an empty reply to decode into
 */
public record Rpc<Q extends TBase<?, ?>, R extends TBase<?, ?>>(
        String taskCode, Supplier<Q> newRequest, Supplier<R> newReply) {
    @Override
    public String toString() {
        return taskCode;
    }
}
