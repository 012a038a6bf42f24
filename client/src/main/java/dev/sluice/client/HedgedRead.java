package dev.sluice.client;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.RpcException;
import dev.sluice.common.time.EventLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The backup requests that accompany one {@link PartitionCall}. Their failures never fail the call.
 *
 * <p>While the primary is merely slow, one secondary is asked after the delay, if the budget allows. While the primary is unavailable (it
 * refuses, is unreachable or has answered nothing for a while), secondaries are asked at once and for free, because they replace it.
 */
final class HedgedRead {
    /** The timeout must cover a silent primary, a silent secondary and the reply of another. */
    private static final int SILENCES_PER_TIMEOUT = 3;

    private final Hedging.Policy policy;
    private final Routing routing;
    private final EventLoop loop;
    private final Interest interest;
    private final long silenceMs;
    private final CompletableFuture<?> result;
    private final BiFunction<Routing.Place, HostPort, CompletableFuture<?>> backup;

    private final Set<HostPort> inFlight = new HashSet<>();
    private final Set<HostPort> failed = new HashSet<>();
    private @Nullable Attempt attempt;
    private boolean replacesPrimary;
    private boolean isHedgeDue = true;
    private @Nullable Runnable onSettled;
    private volatile EventLoop.Timer timer = () -> {};

    /** @param server null if the partition has no primary */
    private record Attempt(Routing.Place place, @Nullable HostPort server, long sentMs) {}

    /** @param backup sends a backup request, and completes {@code result} with a usable reply */
    HedgedRead(
            Hedging.Policy policy,
            PartitionCall.Context context,
            CompletableFuture<?> result,
            BiFunction<Routing.Place, HostPort, CompletableFuture<?>> backup) {
        this.policy = policy;
        this.routing = context.routing();
        this.loop = context.loop();
        this.interest = context.interest();
        this.result = result;
        this.backup = backup;
        ClientOptions options = context.options();
        this.silenceMs = Math.max(
                1,
                Math.min(Math.max(options.silenceMs(), policy.delayMs()), options.timeoutMs() / SILENCES_PER_TIMEOUT));
        policy.shared().earn(policy.extraPercent());
        FutureCallbacks.run(result, (reply, failure) -> timer.cancel());
    }

    /**
     * Called before each attempt. Returns false if the first attempt should be left out: a silent primary gets only an occasional request,
     * which shows when it is back.
     *
     * @param server null if the partition has no primary
     */
    boolean onAttempt(Routing.Place place, @Nullable HostPort server) {
        long nowMs = loop.nowMs();
        boolean isFirst;
        synchronized (this) {
            isFirst = attempt == null;
            attempt = new Attempt(place, server, nowMs);
        }
        if (isFirst) {
            checkAfter(Math.min(policy.delayMs(), silenceMs));
        }
        if (server == null) {
            onPrimaryUnavailable();
            return true;
        }
        Hedging.Server primary = policy.shared().server(server);
        if (primary.silentForMs(nowMs) >= silenceMs) {
            onPrimaryUnavailable();
            if (isFirst
                    && primary.unaskedForMs(nowMs) < silenceMs
                    && !place.secondaries().isEmpty()) {
                return false;
            }
        }
        primary.onRequest(nowMs);
        return true;
    }

    /** Called with the outcome of each attempt, even after the call has ended. */
    void onOutcome(HostPort server, @Nullable Throwable failure) {
        record(server, failure);
        if (failure instanceof RpcException known) {
            RetryAction action = RetryAction.after(known.error());
            if (action == RetryAction.REFRESH || action == RetryAction.IF_HARMLESS) {
                onPrimaryUnavailable();
            }
        }
    }

    /** Runs the action once no request that replaces the primary's is in flight. */
    void whenSettled(Runnable action) {
        synchronized (this) {
            if (replacesPrimary && !inFlight.isEmpty()) {
                onSettled = action;
                return;
            }
        }
        action.run();
    }

    private void onPrimaryUnavailable() {
        if (result.isDone()) {
            return;
        }
        // The call may end before it retries, and so before it would look for the new primary.
        routing.refreshSoon();
        synchronized (this) {
            replacesPrimary = true;
            if (!inFlight.isEmpty()) {
                return;
            }
            failed.clear();
        }
        askSecondary();
    }

    private void checkAfter(long delayMs) {
        if (!result.isDone()) {
            timer = loop.schedule(delayMs, this::check);
        }
    }

    private void check() {
        Attempt last;
        boolean mayHedge;
        boolean wasReplacing;
        synchronized (this) {
            last = onSettled == null ? attempt : null;
            mayHedge = isHedgeDue;
            wasReplacing = replacesPrimary;
            isHedgeDue = false;
        }
        if (last == null || result.isDone()) {
            return;
        }
        if (wasReplacing && mayHedge) {
            // A secondary has been asked already, and gets as long as a primary.
            checkAfter(Math.max(1, silenceMs - policy.delayMs()));
            return;
        }
        long silentMs = silentForMs(last);
        if (wasReplacing || silentMs >= silenceMs) {
            routing.refreshSoon();
            synchronized (this) {
                replacesPrimary = true;
                failed.clear();
            }
            askSecondary();
            checkAfter(silenceMs);
            return;
        }
        if (mayHedge && policy.shared().spend()) {
            askSecondary();
        }
        checkAfter(silenceMs - silentMs);
    }

    private long silentForMs(Attempt last) {
        if (last.server() == null) {
            return silenceMs;
        }
        Hedging.Server primary = policy.shared().server(last.server());
        primary.onStillWaiting(last.sentMs());
        return primary.silentForMs(loop.nowMs());
    }

    private void askSecondary() {
        Routing.Place place;
        HostPort server;
        synchronized (this) {
            if (attempt == null || result.isDone() || !interest.lasts()) {
                return;
            }
            place = attempt.place();
            server = choose(attempt);
            if (server == null) {
                return;
            }
            inFlight.add(server);
        }
        policy.shared().server(server).onRequest(loop.nowMs());
        FutureCallbacks.run(backup.apply(place, server), (reply, failure) -> onBackupEnded(server, failure));
    }

    /** Chooses at random among the other members, and prefers those that are not silent. */
    private @Nullable HostPort choose(Attempt last) {
        Routing.Snapshot newest = routing.cachedOrNull();
        Routing.Place place =
                newest != null && newest.appId() == last.place().gpid().appId()
                        ? newest.place(last.place().gpid().partitionIndex())
                        : last.place();
        List<HostPort> members = new ArrayList<>(place.secondaries());
        place.primary().ifPresent(members::add);
        Collections.shuffle(members);
        long nowMs = loop.nowMs();
        return members.stream()
                .filter(member ->
                        !member.equals(last.server()) && !inFlight.contains(member) && !failed.contains(member))
                .min(Comparator.comparing(
                        member -> policy.shared().server(member).silentForMs(nowMs) >= silenceMs))
                .orElse(null);
    }

    private void onBackupEnded(HostPort server, @Nullable Throwable failure) {
        record(server, failure);
        if (result.isDone()) {
            return;
        }
        routing.refreshSoon();
        boolean triesNext;
        synchronized (this) {
            failed.add(server);
            triesNext = replacesPrimary;
        }
        if (triesNext) {
            askSecondary();
        }
        Runnable settled;
        synchronized (this) {
            inFlight.remove(server);
            settled = inFlight.isEmpty() ? onSettled : null;
        }
        if (settled != null) {
            settled.run();
        }
    }

    private void record(HostPort server, @Nullable Throwable failure) {
        ErrorCode error = failure instanceof RpcException known ? known.error() : ErrorCode.ERR_OK;
        if (error == ErrorCode.ERR_NETWORK_FAILURE) {
            policy.shared().server(server).onUnreachable();
        } else if (error != ErrorCode.ERR_TIMEOUT) {
            policy.shared().server(server).onReply(loop.nowMs());
        }
    }
}
