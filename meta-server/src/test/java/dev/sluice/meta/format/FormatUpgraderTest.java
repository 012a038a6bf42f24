package dev.sluice.meta.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.common.command.CommandHandler;
import dev.sluice.common.command.RemoteCommands;
import dev.sluice.common.command.ServerInfo;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.common.rpc.RpcHandlers;
import dev.sluice.common.rpc.testing.SimulatedNetwork;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.meta.journal.testing.InMemoryJournal;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.state.AppRecord.AppCreated;
import dev.sluice.meta.state.ClusterRecord.ClusterCreated;
import dev.sluice.meta.state.ClusterRecord.FormatRaised;
import dev.sluice.meta.state.FunctionLevel;
import dev.sluice.meta.state.NodeRecord.NodeRegistered;
import dev.sluice.wire.WireString;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the format version is raised, with a simulated second meta server and simulated replica servers. */
final class FormatUpgraderTest {
    private static final HostPort SELF = new HostPort("127.0.0.1", 34601);
    private static final HostPort OTHER = new HostPort("127.0.0.1", 34602);
    private static final HostPort NODE = new HostPort("127.0.0.1", 34801);
    private static final long A_WHILE_MS = 60_000;

    private final VirtualTime time = new VirtualTime();
    private final SimulatedNetwork network = new SimulatedNetwork(
            time,
            new Random(1),
            Set.of(),
            (done, msMax) -> {
                throw new AssertionError("nobody waits here");
            },
            failure -> {
                throw new AssertionError(failure);
            });
    private final InMemoryJournal journal = InMemoryJournal.empty(time);
    private final MetaLeader leader = new MetaLeader(time, journal, failure -> {
        throw new AssertionError(failure);
    });
    private final Map<HostPort, Integer> nodes = new TreeMap<>(Map.of(NODE, FormatVersions.NEWEST));
    private boolean mayRaise = true;
    private final FormatUpgrader upgrader = new FormatUpgrader(
            time,
            leader,
            network.client(SELF, time::execute, null),
            () -> List.of(OTHER),
            () -> Map.copyOf(nodes),
            () -> mayRaise);

    @BeforeEach
    void lead() {
        leader.addListener(upgrader);
        leader.start();
        journal.lead();
        time.runDue();
        var _ = leader.submit((state, wallMs) -> Decision.record(
                "", new ClusterCreated("c-1", 1, FunctionLevel.STEADY), new NodeRegistered(NODE, 1, 1)));
        time.runDue();
    }

    @Test
    void formatIsRaisedOnceEveryServerSupportsIt() {
        answerAsThisRelease();
        time.advance(A_WHILE_MS);
        assertThat(leader.state().format()).isEqualTo(FormatVersions.NEWEST);
        assertThat(upgrader.describe()).isEqualTo(String.valueOf(FormatVersions.NEWEST));
    }

    @ParameterizedTest
    @CsvSource({
        "10, 60, 86400, renew_fields",
        "10, 60, 0, if_no_expiry",
        "10, 60, , if_no_expiry",
        "10, 0, 86400, ",
        "9, 60, 86400, ",
        "11, 60, 86400, "
    })
    void anAppKeepsTheMeaningOfItsDefaultTtl(int format, String ttl, @Nullable String history, @Nullable String mode) {
        TreeMap<String, String> envs = new TreeMap<>(Map.of("default_ttl", ttl));
        if (history != null) {
            envs.put("replica.keep_writes_seconds", history);
        }
        var _ = leader.submit((state, wallMs) -> Decision.record(
                "", new FormatRaised(format), new AppCreated(1, "counters", "pegasus", 1, 1, envs, true, false, 1)));
        answerAsThisRelease();
        time.advance(A_WHILE_MS);

        assertThat(leader.state().format()).isEqualTo(FormatVersions.NEWEST);
        assertThat(leader.state().requireApp(1).envs().get("default_ttl_mode")).isEqualTo(mode);
    }

    @Test
    void oldOrUnreachableMetaServerBlocksTheUpgrade() {
        time.advance(A_WHILE_MS);
        assertThat(upgrader.describe())
                .isEqualTo("1; version " + FormatVersions.NEWEST
                        + " is blocked by 127.0.0.1:34602, which does not respond");

        answer(new RpcHandlers()
                .on(
                        AdminRpcs.REMOTE_COMMAND,
                        RpcHandlers.Access.CLIENTS,
                        (caller, header, request, responder) ->
                                responder.reply(WireString.of("{\"version\":\"Sluice 0.1.0\"}"))));
        time.advance(A_WHILE_MS);
        assertThat(upgrader.describe())
                .isEqualTo("1; version " + FormatVersions.NEWEST
                        + " is blocked by 127.0.0.1:34602, which supports versions up to 1");
        assertThat(leader.state().format()).isEqualTo(FormatVersions.FIRST);

        answerAsThisRelease();
        time.advance(A_WHILE_MS);
        assertThat(leader.state().format()).isEqualTo(FormatVersions.NEWEST);
    }

    @Test
    void oldOrUnreachableReplicaServerBlocksTheUpgrade() {
        answerAsThisRelease();
        for (int old : new int[] {SupportedFormats.UNKNOWN, FormatVersions.FIRST}) {
            nodes.put(NODE, old);
            time.advance(A_WHILE_MS);
            assertThat(leader.state().format()).isEqualTo(FormatVersions.FIRST);
            assertThat(upgrader.describe()).contains(NODE.toString());
        }
        nodes.put(NODE, FormatVersions.NEWEST);
        time.advance(A_WHILE_MS);
        assertThat(leader.state().format()).isEqualTo(FormatVersions.NEWEST);
    }

    @Test
    void operatorCanKeepTheOldFormatForDowngrade() {
        answerAsThisRelease();
        mayRaise = false;
        time.advance(A_WHILE_MS);
        assertThat(leader.state().format()).isEqualTo(FormatVersions.FIRST);
        assertThat(upgrader.describe()).contains("raise_format");
        mayRaise = true;
        time.advance(A_WHILE_MS);
        assertThat(leader.state().format()).isEqualTo(FormatVersions.NEWEST);
    }

    @Test
    void aFollowerHoldsTheFormatForALeaderThatHasLostItsDisk() {
        RemoteCommands commands = new RemoteCommands(ServerInfo.startedAt(0));
        new FormatUpgrader(time, leader, network.client(OTHER, time::execute, null), List::of, Map::of, () -> false)
                .register(commands);
        RpcHandlers handlers = new RpcHandlers();
        CommandHandler.register(handlers, commands, Runnable::run);
        answer(handlers);
        time.advance(A_WHILE_MS);
        assertThat(upgrader.describe()).startsWith("1;").endsWith("raise_format is off on " + OTHER);
    }

    private void answerAsThisRelease() {
        RpcHandlers handlers = new RpcHandlers();
        CommandHandler.register(handlers, new RemoteCommands(ServerInfo.startedAt(0)), Runnable::run);
        answer(handlers);
    }

    private void answer(RpcHandlers handlers) {
        network.bind(OTHER, handlers, time::execute);
    }
}
