package dev.sluice.replica.driver;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.RpcException;
import dev.sluice.common.rpc.RpcStream;
import java.util.concurrent.CompletableFuture;
import org.apache.thrift.TBase;

/** An RPC client whose calls all fail. */
public final class NoNetwork implements RpcClient {
    @Override
    public <Q extends TBase<?, ?>, R extends TBase<?, ?>> CompletableFuture<R> call(
            HostPort target, Rpc<Q, R> rpc, RequestHeader header, Q request) {
        return CompletableFuture.failedFuture(new RpcException(ErrorCode.ERR_NETWORK_FAILURE, "no network"));
    }

    @Override
    public <Q extends TBase<?, ?>, R extends TBase<?, ?>> RpcStream<Q> openStream(
            HostPort target, Rpc<Q, R> rpc, RpcStream.Listener<R> listener) {
        throw new UnsupportedOperationException("no network");
    }

    @Override
    public void close() {}
}
