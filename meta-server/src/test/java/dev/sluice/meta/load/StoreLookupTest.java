package dev.sluice.meta.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.common.rpc.StoreHints;
import dev.sluice.common.time.testing.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests whose store hangs. */
@Timeout(120)
final class StoreLookupTest {
    private final VirtualTime time = new VirtualTime();
    private final BlockStores stores = new BlockStores(List.of(
            BlockService.of("stuck", "local_service", "/stuck"), BlockService.of("sound", "local_service", "/sound")));
    private final List<Runnable> stuck = new ArrayList<>();
    private final StoreWatch watch =
            new StoreWatch((store, owner) -> store.equals("stuck") ? stuck::add : Runnable::run, time);
    private StoreLookup lookup = new StoreLookup(stores, watch, time);
    private final List<String> decided = new ArrayList<>();

    private CompletableFuture<String> ask(String place, Callable<String> question) {
        return lookup.query(
                new StoreLookup.Key("alice", question),
                StoreLookup.Where.of(place, null, null, ""),
                1_000,
                retrying -> question.call(),
                found -> {
                    decided.add(found);
                    return CompletableFuture.completedFuture(found);
                },
                (code, hint) -> code + " " + hint);
    }

    @Test
    void aHungDirectoryIsNamedBeforeTheClientsTimeoutAndBlocksNoOther() throws Exception {
        CompletableFuture<String> end = new CompletableFuture<>();
        try (StoreThreads threads = new StoreThreads()) {
            lookup = new StoreLookup(stores, threads, time);
            List<CompletableFuture<String>> hung = new ArrayList<>();
            for (int count = 0; count < 20; count++) {
                hung.add(ask("/stuck/orders", end::get));
            }

            for (String place : List.of("/stuck/users", "/sound/orders", "/nowhere")) {
                assertThat(ask(place, () -> "found").get()).isEqualTo("found");
            }
            time.advance(999);

            assertThat(hung)
                    .allSatisfy(reply -> assertThat(reply.getNow(""))
                            .startsWith("ERR_FS_INTERNAL /stuck/orders: the store did not answer"));
        }
    }

    @Test
    void aRequestForSeveralDirectoriesNamesThemAll() {
        List<BlockStores.Place> places =
                List.of(new BlockStores.Place("stuck", "/new"), new BlockStores.Place("sound", "/old"));
        CompletableFuture<String> reply = lookup.call(
                new StoreLookup.Key("alice", places),
                StoreLookup.Where.anyOf(places, "orders"),
                StoreLookup.readTimeoutMs(3_000),
                retrying -> "");
        time.advance(2_999);

        assertThat(reply.exceptionally(Throwable::toString).getNow("")).contains("/new or sound:/old");
    }

    @Test
    void aLateAnswerDecidesNothing() {
        var _ = ask("/sound/orders", () -> {
            time.advance(1_000);
            return "late";
        });

        assertThat(decided).isEmpty();
    }

    @Test
    void waitingRequestsAreBoundedUntilTheStoreWakes() {
        for (int count = 0; count < StoreLookup.PENDING_MAX; count++) {
            var _ = ask("/stuck/orders", () -> "late");
        }
        time.advance(1_000);

        assertThat(ask("/stuck/orders", () -> "").getNow("")).contains("earlier requests still wait");
        assertThat(stuck).hasSize(StoreLookup.PENDING_MAX);
        stuck.forEach(Runnable::run);
        assertThat(ask("/stuck/orders", () -> "")).isNotDone();
    }

    @Test
    void workCountsAsHungOnlyWithoutProgress() {
        watch.executeLong("sound", "/backups", onProgress -> {
            time.advance(70_000);
            assertThat(watch.describeHung()).isEqualTo("work on /backups (sound) has hung for 70 s");
            onProgress.run();
            assertThat(watch.describeHung()).isEqualTo("none");
        });
        time.advance(70_000);

        assertThat(watch.describeHung()).isEqualTo("none");
    }

    @Test
    void aRepetitionTakesOverTheLookupUntilItCountsAsHung() {
        Callable<String> question = () -> "found";
        long startMs = time.nowMs();
        CompletableFuture<String> reply;
        do {
            reply = ask("/stuck/orders", question);
            time.advance(1_000);
            assertThat(time.nowMs() - startMs).isLessThan(200_000);
        } while (reply.getNow("").endsWith(StoreHints.PENDING));

        assertThat(reply.getNow("")).contains("for 180 s", "Check the mount").endsWith(StoreHints.TRANSIENT);
        assertThat(stuck).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"alice, 1000, true", "bob, 1000, false", "alice, 6000, false"})
    void aLateAnswerServesOnlyAPromptRepetitionByTheSameUser(String user, long afterMs, boolean isServed) {
        Callable<String> question = () -> "found";
        var _ = ask("/stuck/orders", question);
        time.advance(1_000);
        stuck.forEach(Runnable::run);
        time.advance(afterMs);

        assertThat(lookup.call(
                                new StoreLookup.Key(user, question),
                                StoreLookup.Where.of("/stuck/orders", null, null, ""),
                                1_000,
                                retrying -> "")
                        .isDone())
                .isEqualTo(isServed);
    }
}
