package dev.sluice.replica.epoch;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.replica.storage.StorageServices;
import java.util.function.IntSupplier;

/** The server-wide services that the copies of kept epochs use. */
public interface StoredEpochServices extends StorageServices {
    HostPort self();

    /** The format version that the cluster writes. */
    IntSupplier format();

    RpcClient rpc();

    /** Acquires the bytes from the transfer throttle and returns 0, or returns the milliseconds to wait before retrying. */
    long tryTransfer(int bytes);
}
