package dev.sluice.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.rpc.transport.RpcIo;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The handshake queue can prefer new clients only if a storm waits there, and not in the kernel. */
final class EagerAcceptsTest {
    @Test
    void aListenerAcceptsManyConnectionsInOnePass() throws Exception {
        FirstPass pass = new FirstPass();
        try (RpcIo io = RpcIo.start("listener", 1)) {
            Channel listener = new Bootstrap()
                    .group(io.group())
                    .channel(io.serverSocketType())
                    .option(ChannelOption.RECVBUF_ALLOCATOR, InboundHandshakes.eagerAccepts())
                    .option(ChannelOption.AUTO_READ, false)
                    .handler(pass)
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .sync()
                    .channel();
            for (int i = 0; i < InboundHandshakes.ACCEPTS_PER_HANDSHAKE; i++) {
                try (Socket client = new Socket()) {
                    client.connect(listener.localAddress());
                }
            }

            listener.config().setAutoRead(true);

            assertThat(pass.total.get()).isEqualTo(InboundHandshakes.ACCEPTS_PER_HANDSHAKE);
        }
    }

    private static final class FirstPass extends ChannelInboundHandlerAdapter {
        private final CompletableFuture<Integer> total = new CompletableFuture<>();
        private int accepted;

        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            accepted++;
            ((Channel) connection).unsafe().closeForcibly();
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            total.complete(accepted);
        }
    }
}
