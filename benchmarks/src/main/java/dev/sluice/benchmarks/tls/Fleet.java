package dev.sluice.benchmarks.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.common.rpc.transport.RpcIo;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;

/**
 * Impatient Redis clients on one thread. Each makes a full handshake, authenticates and reads a field. They use BoringSSL and verify no
 * chain, because they would otherwise be slower than the server.
 */
@SuppressWarnings("FutureReturnValueIgnored") // every failure closes the connection, which is handled
final class Fleet implements AutoCloseable {
    private static final byte[] REQUESTS =
            (command("AUTH", TlsStores.PASSWORD) + command("HGET", TlsStores.KEY, TlsStores.FIELD)).getBytes(US_ASCII);
    private static final String REPLIES = "+OK\r\n" + bulk(TlsStores.VALUE);

    private final SslContext context = SslContextBuilder.forClient()
            .sslProvider(SslProvider.OPENSSL)
            .trustManager(InsecureTrustManagerFactory.INSTANCE)
            .option(OpenSslContextOption.GROUPS, new String[] {"x25519", "secp256r1"})
            .option(OpenSslContextOption.USE_TASKS, false)
            .build();
    private final RpcIo io = RpcIo.start("fleet", 1);
    private final AtomicInteger completed = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private final int port;
    private final long timeoutMs;

    Fleet(int port, long timeoutMs) throws SSLException {
        this.port = port;
        this.timeoutMs = timeoutMs;
    }

    int completed() {
        return completed.get();
    }

    int failed() {
        return failed.get();
    }

    /** Starts clients evenly over the period. Each retries until it is connected, and then stays. */
    void reconnect(int count, long periodMs) {
        spread(count, periodMs, this::persist);
    }

    /** Starts clients evenly over the period. Each tries once, and leaves. */
    void visit(int count, long periodMs) {
        spread(count, periodMs, () -> attempt().thenAccept(Channel::close));
    }

    /** Starts clients that leave and return without a pause. */
    void saturate(int count) {
        spread(count, 0, this::repeat);
    }

    @Override
    public void close() {
        io.close();
    }

    private void spread(int count, long periodMs, Runnable client) {
        for (int i = 0; i < count && !io.group().isShuttingDown(); i++) {
            io.group().schedule(client, periodMs * i / count, TimeUnit.MILLISECONDS);
        }
    }

    private void persist() {
        attempt().thenAccept(channel -> reconnect(channel.isActive() ? 0 : 1, 0));
    }

    private void repeat() {
        attempt().thenAccept(Channel::close).thenRun(() -> saturate(1));
    }

    /** Completes with the connection, which is closed if the attempt has failed. */
    private CompletableFuture<Channel> attempt() {
        CompletableFuture<Channel> ended = new CompletableFuture<>();
        Channel channel = new Bootstrap()
                .group(io.group())
                .channel(io.socketType())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel made) {
                        made.pipeline().addLast(context.newHandler(made.alloc()), new Exchange(ended));
                    }
                })
                .connect(TlsStores.HOST, port)
                .channel();
        Future<?> timeout =
                io.group().schedule(() -> channel.pipeline().firstContext().close(), timeoutMs, TimeUnit.MILLISECONDS);
        ended.thenRun(() -> timeout.cancel(false));
        channel.closeFuture().addListener(closed -> {
            if (ended.complete(channel)) {
                failed.incrementAndGet();
            }
        });
        return ended;
    }

    private static String command(String... words) {
        StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            text.append(bulk(word));
        }
        return text.toString();
    }

    private static String bulk(String word) {
        return "$" + word.length() + "\r\n" + word + "\r\n";
    }

    private final class Exchange extends SimpleChannelInboundHandler<ByteBuf> {
        private final CompletableFuture<Channel> ended;
        private final StringBuilder received = new StringBuilder();

        Exchange(CompletableFuture<Channel> ended) {
            this.ended = ended;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            ctx.writeAndFlush(Unpooled.wrappedBuffer(REQUESTS));
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf reply) {
            if (REPLIES.contentEquals(received.append(reply.toString(US_ASCII))) && ended.complete(ctx.channel())) {
                completed.incrementAndGet();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close(); // counts as a failed attempt
        }
    }
}
