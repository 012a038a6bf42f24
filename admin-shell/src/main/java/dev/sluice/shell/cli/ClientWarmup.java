package dev.sluice.shell.cli;

import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.transport.RpcIo;
import dev.sluice.common.time.Daemons;
import dev.sluice.common.time.LocalTimeZone;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultChannelId;
import java.lang.invoke.MethodHandles;
import java.security.NoSuchAlgorithmException;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.SubstituteLoggerFactory;

/** Initializes the client's classes on another core while a command parses its arguments. Each takes half of a short command's time. */
public final class ClientWarmup implements Runnable {
    private static volatile CompletableFuture<Boolean> ended = CompletableFuture.completedFuture(true);

    private final boolean usesTls;

    private ClientWarmup(boolean usesTls) {
        this.usesTls = usesTls;
    }

    /** Does nothing unless the launcher expects a connection: it then sets {@code sluice.connection} to plain or tls. */
    public static void start() {
        String connection = System.getProperty("sluice.connection");
        if (connection != null) {
            ended = new CompletableFuture<>();
            Daemons.create("sluice-warmup", new ClientWarmup(connection.equals("tls")))
                    .start();
        }
    }

    /** Two threads that initialize the same classes in different orders could deadlock. */
    static void await() {
        ended.join();
    }

    @Override
    public void run() {
        try {
            var unusedZone = LocalTimeZone.get();
            // While another thread starts the logging, Netty's debug messages would cause a warning.
            if (LoggerFactory.getILoggerFactory() instanceof SubstituteLoggerFactory) {
                return;
            }
            MethodHandles.lookup().ensureInitialized(RpcIo.class);
            MethodHandles.lookup().ensureInitialized(AdminRpcs.class);
            ByteBufAllocator.DEFAULT.buffer().release();
            var unusedId = DefaultChannelId.newInstance();
            if (usesTls) {
                var unusedContext = SSLContext.getInstance("TLS");
            }
        } catch (IllegalAccessException | NoSuchAlgorithmException e) {
            throw new IllegalStateException("cannot initialize the client", e);
        } finally {
            ended.complete(true);
        }
    }
}
