package dev.sluice.replica.epoch.stored;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.replica.storage.StorageServices;
import java.util.function.IntSupplier;

/** What the copies of kept epochs need from their server. */
public interface StoredEpochServices extends StorageServices {
    HostPort self();

    /** The format version that the cluster writes. */
    IntSupplier format();

    RpcClient rpc();

    /** Lets the bytes pass the transfer throttle and returns 0, or returns the milliseconds to wait before asking again. */
    long tryTransfer(int bytes);
}
