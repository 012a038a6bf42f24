package dev.sluice.redis;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import io.netty.internal.tcnative.SSL;
import io.netty.util.ReferenceCountUtil;
import java.lang.reflect.Field;
import org.jspecify.annotations.Nullable;

/**
 * Turns a client's close_notify into the end of its input, so that it still gets its replies. BoringSSL can send after that alert, like the
 * JDK, but Netty's engine would close both directions. Must precede the TLS handler.
 */
final class TlsHalfClose extends ChannelInboundHandlerAdapter {
    private @Nullable ReferenceCountedOpenSslEngine engine;
    private boolean hasInputEnded;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws ReflectiveOperationException {
        if (hasInputEnded) {
            ReferenceCountUtil.release(message); // the TLS handler would buffer it without a limit
            return;
        }
        if (engine == null) {
            SslHandler tls = context.pipeline().get(SslHandler.class);
            if (tls != null && tls.engine() instanceof ReferenceCountedOpenSslEngine boringSsl) {
                keepOutputOpen(boringSsl);
                engine = boringSsl;
            }
        }
        context.fireChannelRead(message);
        long ssl = engine == null ? 0 : engine.sslPointer(); // 0 once the engine is freed
        if (ssl != 0 && (SSL.getShutdown(ssl) & SSL.SSL_RECEIVED_SHUTDOWN) != 0) {
            hasInputEnded = true;
            context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
    }

    /** Netty has no option for this. Its engine ignores the alert if it believes that it has already handled one. */
    private static void keepOutputOpen(ReferenceCountedOpenSslEngine engine) throws ReflectiveOperationException {
        Field handled = ReferenceCountedOpenSslEngine.class.getDeclaredField("receivedShutdown");
        handled.setAccessible(true);
        handled.setBoolean(engine, true);
    }
}
