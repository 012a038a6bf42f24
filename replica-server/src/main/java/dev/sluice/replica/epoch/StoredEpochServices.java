package dev.sluice.replica.epoch;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.replica.storage.StorageServices;
import java.util.function.IntSupplier;
import java.util.function.IntToLongFunction;

/**
 * The server-wide services that the copies of kept epochs use.
 *
 * @param format the format version that the cluster writes
 * @param throttle acquires bytes from the transfer throttle and returns 0, or returns the milliseconds to wait before retrying
 */
public record StoredEpochServices(
        StorageServices storage, HostPort self, IntSupplier format, RpcClient rpc, IntToLongFunction throttle) {}
