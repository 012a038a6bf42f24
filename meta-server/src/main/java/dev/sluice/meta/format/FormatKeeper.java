package dev.sluice.meta.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.common.HostPort;
import dev.sluice.common.command.RemoteCommands;
import dev.sluice.common.command.ServerInfo;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.Formats;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.state.ClusterRecord.FormatRaised;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.WireString;
import dev.sluice.wire.admin.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * While this server leads, asks the servers every few seconds what they read, and raises the format version that the cluster
 * writes to the newest that all of them do. Other meta servers are asked by {@code server-info}; replica servers have said it
 * when they registered.
 */
public final class FormatKeeper implements StateListener {
    /** The remote command that checks at once. */
    public static final String COMMAND = "meta.check-format";

    private static final Logger LOG = LoggerFactory.getLogger(FormatKeeper.class);
    private static final long LOOK_EVERY_MS = 5_000;
    private static final int ANSWER_MS = 2_000;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final EventLoop loop;
    private final MetaLeader leader;
    private final RpcClient rpc;
    private final Supplier<List<HostPort>> otherMetaServers;
    private final Supplier<Map<HostPort, Integer>> nodes;
    private final BooleanSupplier mayRaise;
    /** Of the leadership that a look belongs to; 0 without one. */
    private long term;

    private volatile String standing = "";

    /**
     * @param otherMetaServers that are in the group now
     * @param nodes what the registered replica servers read; 0 for one that is away and may come back
     * @param mayRaise whether an operator lets it happen
     */
    public FormatKeeper(
            EventLoop loop,
            MetaLeader leader,
            RpcClient rpc,
            Supplier<List<HostPort>> otherMetaServers,
            Supplier<Map<HostPort, Integer>> nodes,
            BooleanSupplier mayRaise) {
        this.loop = loop;
        this.leader = leader;
        this.rpc = rpc;
        this.otherMetaServers = otherMetaServers;
        this.nodes = nodes;
        this.mayRaise = mayRaise;
    }

    /** The format version that is written, and what a newer one waits for; from any thread. */
    public String describe() {
        int written = leader.state().format();
        return written >= Formats.NEWEST ? String.valueOf(written) : written + standing;
    }

    @Override
    public void onLeading(long newTerm, MetaState state) {
        term = newTerm;
        standing = "";
        look(newTerm);
    }

    @Override
    public void onLeadershipLost() {
        term = 0;
    }

    private void look(long of) {
        if (of == term && leader.state().format() < Formats.NEWEST) {
            loop.schedule(LOOK_EVERY_MS, () -> look(of));
            askServers(of);
        }
    }

    /** Adds the command that asks the servers at once. */
    public void register(RemoteCommands commands) {
        commands.register(
                COMMAND, "Checks now whether the format version can be raised; shows the last result.", arguments -> {
                    loop.execute(() -> {
                        if (term != 0 && leader.state().format() < Formats.NEWEST) {
                            askServers(term);
                        }
                    });
                    return describe();
                });
    }

    private void askServers(long of) {
        MetaState state = leader.state();
        // A cluster without replica servers is only just being made.
        if (state.clusterId().isEmpty() || state.nodes().isEmpty()) {
            return;
        }
        Map<HostPort, CompletableFuture<Integer>> asked = new HashMap<>();
        otherMetaServers.get().forEach(server -> asked.put(server, ask(server)));
        var unused = CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                .thenRun(() -> loop.execute(() -> {
                    if (of == term) {
                        Map<HostPort, Integer> newest = new HashMap<>(nodes.get());
                        asked.forEach((server, answer) -> newest.put(server, answer.join()));
                        onAnswers(new Census(newest));
                    }
                }));
    }

    private void onAnswers(Census census) {
        int written = leader.state().format();
        int shared = census.shared(Formats.NEWEST);
        if (shared <= written) {
            note("; " + Formats.NEWEST + " waits for " + census.obstacle(Formats.NEWEST));
        } else if (!mayRaise.getAsBoolean()) {
            note("; all servers read " + shared + ", which waits for the option raise_format");
        } else {
            var unused = leader.submit((state, wallMs) -> state.format() >= shared
                            ? Decision.reply(state.format())
                            : Decision.record(shared, new FormatRaised(shared)))
                    .whenComplete((raised, failure) -> {
                        if (failure == null) {
                            LOG.info("The cluster writes format version {}: earlier releases cannot read it", raised);
                        } else {
                            LOG.warn("The format version is not raised yet; it is tried again", failure);
                        }
                    });
        }
    }

    private void note(String now) {
        if (!now.equals(standing)) {
            standing = now;
            LOG.info("The cluster writes format version {}", describe());
        }
    }

    private CompletableFuture<Integer> ask(HostPort server) {
        return rpc.call(
                        server,
                        AdminRpcs.REMOTE_COMMAND,
                        RequestHeader.toServer(ANSWER_MS),
                        new Command(ServerInfo.COMMAND, List.of()))
                .handle((answer, failure) -> failure == null ? newest(answer) : Census.UNKNOWN);
    }

    /** The first release does not say it. */
    private static int newest(WireString answer) {
        try {
            return JSON.readTree(answer.text()).path(ServerInfo.NEWEST_FORMAT).asInt(Formats.FIRST);
        } catch (JsonProcessingException e) {
            LOG.warn("{} of another meta server is no JSON: {}", ServerInfo.COMMAND, answer.text(), e);
            return Census.UNKNOWN;
        }
    }
}
