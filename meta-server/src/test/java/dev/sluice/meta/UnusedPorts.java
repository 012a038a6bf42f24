package dev.sluice.meta;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Loopback ports for servers whose addresses must be known before they start. The ports lie below the ephemeral range, so the kernel gives
 * them to nobody else in the meantime. Each test process claims a block of them by listening on its first port.
 */
public final class UnusedPorts {
    /** The port at this distance above each returned port is unused too. */
    public static final int OFFSET = 64;

    private static final int FIRST_BLOCK = 32_000;
    private static final int BLOCKS = 6;
    private static final ServerSocket CLAIM = claimBlock();

    private static int handedOut;

    private UnusedPorts() {}

    public static synchronized int next() {
        for (int i = 1; i < OFFSET; i++) {
            handedOut = handedOut % (OFFSET - 1) + 1;
            int port = CLAIM.getLocalPort() + handedOut;
            if (isFree(port) && isFree(port + OFFSET)) {
                return port;
            }
        }
        throw new IllegalStateException("no port is free in the block that starts at " + CLAIM.getLocalPort());
    }

    private static ServerSocket claimBlock() {
        IllegalStateException failure =
                new IllegalStateException("all " + BLOCKS + " blocks of ports from " + FIRST_BLOCK + " are in use");
        for (int i = 0; i < BLOCKS; i++) {
            try {
                return listen(FIRST_BLOCK + i * 2 * OFFSET);
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private static boolean isFree(int port) {
        try (ServerSocket probe = listen(port)) {
            return probe.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
