package dev.sluice.meta.members;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.NettyRpcClient;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.journal.JournalCheck;
import dev.sluice.meta.journal.RatisOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a meta server with a damaged journal into one with an empty disk, which joins under a new id. It does so only while another
 * server leads the group, because a leader has every committed change. Otherwise the damaged journal may be the last copy.
 */
public final class JournalRepair {
    private static final Logger LOG = LoggerFactory.getLogger(JournalRepair.class);
    private static final long ASK_MS = 500;
    private static final int ASKS_PER_WARNING = 60;

    private JournalRepair() {}

    /** Returns at once if the journal is intact. Otherwise blocks until the group has a leader and the journal is moved aside. */
    public static void run(RatisOptions options, ImageStore images, Supplier<NettyRpcClient> connect) {
        if (options.members().size() == 1) {
            return;
        }
        try {
            Optional<String> damage = JournalCheck.findDamage(options, images);
            if (damage.isPresent()) {
                try (NettyRpcClient rpc = connect.get()) {
                    awaitLeader(options, new OtherServers(rpc), damage.get());
                }
                Path aside = JournalCheck.moveAside(options, images);
                LOG.error(
                        "The journal is damaged and was moved to {}; this server joins under a new id: {}",
                        aside,
                        damage.get());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the journal in " + options.directory() + " cannot be started", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for a leader of the meta group", e);
        }
    }

    private static void awaitLeader(RatisOptions options, OtherServers others, String damage)
            throws InterruptedException {
        HostPort self = options.members().get(options.self()).clients();
        for (long asks = 0; ; asks++) {
            if (options.members().stream()
                    .map(RatisOptions.Member::clients)
                    .anyMatch(server -> !server.equals(self) && leads(others, server))) {
                return;
            }
            if (asks % ASKS_PER_WARNING == 0) {
                LOG.warn(
                        "The journal in {} is damaged: {}. This server waits until the other meta servers have a leader."
                                + " Start them; if a majority is lost for good, see docs/meta-servers.md",
                        options.directory(),
                        damage);
            }
            Thread.sleep(ASK_MS);
        }
    }

    private static boolean leads(OtherServers others, HostPort server) {
        return others.ask(server, MemberCommands.MEMBERS, List.of())
                .handle((answer, failure) -> answer != null
                        && !Entry.groupWithout("", answer, server).isEmpty())
                .join();
    }
}
