package dev.sluice.dist.onebox;

import dev.sluice.client.AdminClient;
import dev.sluice.client.ClientException;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Formats;
import dev.sluice.meta.MetaOptions;
import dev.sluice.meta.format.FormatKeeper;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.AppStatus;
import dev.sluice.wire.admin.NodeStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Waits until a cluster serves. */
public final class Readiness {
    private static final long POLL_MS = 20;
    private static final long FORMAT_POLL_MS = 100;

    private Readiness() {}

    /** Asked while a cluster is waited for: throws once that is of no more use. */
    @FunctionalInterface
    public interface Hope<E extends Exception> {
        void require() throws E;
    }

    /**
     * Returns once all those replica servers are registered, and every partition of every app has its members. Throws {@link
     * IllegalStateException} with what is missing if it takes longer than the time-out.
     */
    public static void await(SluiceClient client, int replicaServers, int timeoutMs) {
        await(client, replicaServers, timeoutMs, () -> {});
    }

    /** The same for as long as there is hope. */
    public static <E extends Exception> void await(SluiceClient client, int replicaServers, int timeoutMs, Hope<E> hope)
            throws E {
        AdminClient admin = client.admin();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        String missing = missing(admin, replicaServers);
        while (!missing.isEmpty()) {
            hope.require();
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("the cluster does not serve after " + timeoutMs + " ms: " + missing);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            missing = missing(admin, replicaServers);
        }
        int left = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime()));
        List<AppInfo> apps = admin.listApps(AppStatus.AS_AVAILABLE);
        for (AppInfo app : apps) {
            CompletableFuture<Void> healthy = client.adminAsync().awaitHealthy(app.getAppName(), left);
            while (!healthy.isDone()) {
                hope.require();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            }
            ClientException.await(healthy);
        }
        hope.require();
    }

    /**
     * Waits until the cluster writes the newest format version, which checkpoints and other features need. Returns what the version
     * still waits for after the time-out, or at once if only the option {@code raise_format} holds it back.
     */
    public static <E extends Exception> Optional<String> awaitNewestFormat(
            SluiceClient client, int timeoutMs, Hope<E> hope) throws E {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        while (true) {
            hope.require();
            String format = checkFormat(client.admin());
            if (format.equals(Integer.toString(Formats.NEWEST))) {
                return Optional.empty();
            }
            if (format.contains(MetaOptions.RAISE_FORMAT.name()) || System.nanoTime() > deadline) {
                return Optional.of(format);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(FORMAT_POLL_MS));
        }
    }

    private static String checkFormat(AdminClient admin) {
        try {
            HostPort leader = HostPort.parse(admin.clusterInfo().getOrDefault("primary_meta_server", ""));
            return admin.remoteCommand(leader, FormatKeeper.COMMAND, List.of());
        } catch (ClientException e) {
            return "unknown: " + e.getMessage();
        }
    }

    /** True if the meta servers wait for {@code recover}. Takes until one leads. */
    public static boolean isUnderRecovery(SluiceClient client, int timeoutMs) {
        return isUnderRecovery(client, timeoutMs, () -> {});
    }

    /** The same for as long as there is hope. */
    public static <E extends Exception> boolean isUnderRecovery(SluiceClient client, int timeoutMs, Hope<E> hope)
            throws E {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        while (System.nanoTime() < deadline) {
            hope.require();
            try {
                client.admin().listNodes();
                return false;
            } catch (ClientException e) {
                if (e.error() == ErrorCode.ERR_UNDER_RECOVERY) {
                    return true;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            }
        }
        return false;
    }

    private static String missing(AdminClient admin, int replicaServers) {
        try {
            long alive = admin.listNodes().values().stream()
                    .filter(status -> status == NodeStatus.NS_ALIVE)
                    .count();
            return alive >= replicaServers ? "" : alive + " of " + replicaServers + " replica servers are registered";
        } catch (ClientException e) {
            return e.getMessage() == null ? e.toString() : e.getMessage();
        }
    }
}
