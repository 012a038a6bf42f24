package dev.sluice.common.rpc;

import dev.sluice.common.ErrorCode;

/**
 * The phrases by which a server's hint classifies a block store's failure. The error codes cannot do that, because Pegasus' protocol and
 * earlier releases have fixed them. Clients match these phrases, so they never change.
 */
public final class StoreHints {
    /** Ends the hint of a request that was not executed, and whose store work the same request resumes. */
    public static final String PENDING = "; repeat the request to keep waiting";

    /** Follows the message of a fault that has outlasted its retries. The same operation may succeed later. */
    public static final String TRANSIENT = " (transient store fault)";

    /** In the status of a replica that waits for a file. The meta leader then checks whether the set still has the file. */
    public static final String UNSEEN = "no such file on this server";

    private StoreHints() {}

    public static boolean isPending(ErrorCode error, String hint) {
        return error == ErrorCode.ERR_FS_INTERNAL && hint.endsWith(PENDING);
    }

    public static boolean isMissing(String hint) {
        return hint.contains(": no such file");
    }

    public static boolean isTransient(String hint) {
        return hint.contains(TRANSIENT) || hint.contains(PENDING);
    }
}
