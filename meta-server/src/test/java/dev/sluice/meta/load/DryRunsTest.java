package dev.sluice.meta.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.wire.bulkload.StartBulkLoadRequest;
import dev.sluice.wire.bulkload.StartBulkLoadResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class DryRunsTest {
    private static final long TIMEOUT_MS = 10_000;

    private long nowMs;
    private final DryRuns dryRuns = new DryRuns(() -> nowMs);
    private final List<CompletableFuture<StartBulkLoadResponse>> attempts = new ArrayList<>();

    @Test
    void onlyTheSameRequestOfTheSameUserJoinsAnUnfinishedAttempt() {
        var answers = List.of(ask("ann", "orders"), ask("ann", "orders"), ask("bob", "orders"), ask("ann", "users"));
        assertThat(attempts).hasSize(3);

        attempts.get(0).complete(new StartBulkLoadResponse());
        assertThat(answers).extracting(CompletableFuture::isDone).containsExactly(true, true, false, false);
        assertThat(ask("ann", "orders")).isNotDone();
    }

    @Test
    void aResultThatArrivesBetweenTwoRetriesAnswersOnlyTheNext() {
        var _ = ask("ann", "orders");
        nowMs += TIMEOUT_MS + 100;
        attempts.get(0).complete(new StartBulkLoadResponse());
        nowMs += 100;

        assertThat(ask("ann", "orders")).isCompleted();
        assertThat(ask("ann", "orders")).isNotDone();
    }

    @Test
    void aResultThatNobodyFetchesIsForgotten() {
        var _ = ask("ann", "orders");
        nowMs += TIMEOUT_MS + 100;
        attempts.get(0).complete(new StartBulkLoadResponse());
        nowMs += 31_000;

        assertThat(ask("ann", "orders")).isNotDone();
    }

    private CompletableFuture<StartBulkLoadResponse> ask(String user, String app) {
        return dryRuns.join(user, new StartBulkLoadRequest().setAppName(app), TIMEOUT_MS, () -> {
            attempts.add(new CompletableFuture<>());
            return attempts.get(attempts.size() - 1);
        });
    }
}
