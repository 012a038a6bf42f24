package dev.sluice.redis.command;

import dev.sluice.client.ClientException;
import dev.sluice.client.Table;
import dev.sluice.common.ErrorCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Finds out whether the gateway can read at all. One unavailable partition must not take every gateway out of its load balancer. */
public final class ReadProbe {
    private static final int APPS_MAX = 8;
    private static final int KEYS_PER_APP = 16;

    /** Refusals by a server that works. */
    private static final Set<ErrorCode> ANSWERS = Set.of(ErrorCode.ERR_ACL_DENY, ErrorCode.ERR_BUSY);

    private ReadProbe() {}

    /** Completes within twice the timeout, and never fails. The result is empty if any read is answered, or if the meta leader lists no app. */
    public static CompletableFuture<Optional<String>> findProblem(Keyspace keyspace, int timeoutMs) {
        CompletableFuture<Optional<String>> problem = new CompletableFuture<>();
        CompletableFuture<Boolean> listed = keyspace.appsToProbe().handle((apps, failure) -> {
            if (failure != null) {
                problem.complete(describe(failure));
            } else {
                read(keyspace, apps, timeoutMs, problem);
            }
            return true;
        });
        var _ = listed.completeOnTimeout(false, timeoutMs, TimeUnit.MILLISECONDS)
                .thenAccept(isListed -> {
                    if (!isListed) {
                        problem.complete(Optional.of("no meta leader has answered in " + timeoutMs + " ms"));
                    }
                });
        return problem;
    }

    private static void read(
            Keyspace keyspace, Collection<String> apps, int timeoutMs, CompletableFuture<Optional<String>> problem) {
        List<String> chosen = new ArrayList<>(apps);
        Collections.shuffle(chosen);
        List<Table> tables =
                chosen.stream().limit(APPS_MAX).map(keyspace::table).toList();
        if (tables.isEmpty()) {
            problem.complete(keyspace.findOutage().map(outage -> outage + ", and no known app allows stale reads"));
        }
        AtomicInteger left = new AtomicInteger(tables.size() * KEYS_PER_APP);
        for (Table table : tables) {
            for (int key = 0; key < KEYS_PER_APP; key++) {
                var _ = table.withTimeoutMs(timeoutMs)
                        .exists(new byte[] {(byte) key}, new byte[0])
                        .whenComplete((exists, failure) -> {
                            Optional<String> found = failure == null ? Optional.empty() : describe(failure);
                            if (found.isEmpty() || left.decrementAndGet() == 0) {
                                problem.complete(found.map(text -> "no replica server answers reads: " + text));
                            }
                        });
            }
        }
    }

    private static Optional<String> describe(Throwable failure) {
        ClientException known = ClientException.of(failure);
        return ANSWERS.contains(known.error()) ? Optional.empty() : Optional.of(String.valueOf(known.getMessage()));
    }
}
