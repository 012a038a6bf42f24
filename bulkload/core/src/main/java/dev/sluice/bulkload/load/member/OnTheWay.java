package dev.sluice.bulkload.load.member;

import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.wire.internal.LoadGoal;
import dev.sluice.wire.internal.MemberPhase;
import java.util.ArrayList;
import java.util.List;

/** The replica states in which load work is running or queued. */
public sealed interface OnTheWay extends MemberState {
    /** Waits for a download slot. */
    record Waiting(LoadOrder order, long attempt) implements OnTheWay {
        @Override
        public long loadId() {
            return order.loadId();
        }

        @Override
        public MemberPhase phase() {
            return MemberPhase.WAITING;
        }

        @Override
        public String message() {
            return "waits for a download slot: all that max_concurrent_bulk_load_downloading_count allows are in use";
        }

        @Override
        public Step onOrder(LoadOrder next) {
            if (next.isOlderThan(loadId())) {
                return Step.to(this);
            }
            if (next.loadId() == loadId() && next.wantsStaged()) {
                return Step.to(new Waiting(next, attempt));
            }
            if (next.loadId() == loadId() && next.goal() == LoadGoal.PAUSE) {
                return Step.to(new AtRest.Paused(next, attempt), new Effect.ReleaseSlot());
            }
            return Step.to(
                    new CleaningUp(loadId(), attempt, next), new Effect.ReleaseSlot(), new Effect.Delete(loadId()));
        }

        @Override
        public Step onSlot() {
            return Step.to(new Fetching(order, attempt + 1, FileTotals.UNKNOWN), new Effect.Fetch(order, attempt + 1));
        }

        @Override
        public Step onPublished(long ofLoadId, long decree) {
            return ofLoadId < loadId()
                    ? Step.to(this)
                    : Step.to(
                            new AtRest.Published(ofLoadId, attempt, decree, totals(), false), new Effect.ReleaseSlot());
        }
    }

    /** Holds a download slot, reads the manifest and downloads the missing files. */
    record Fetching(LoadOrder order, long attempt, FileTotals totals) implements OnTheWay {
        @Override
        public long loadId() {
            return order.loadId();
        }

        @Override
        public MemberPhase phase() {
            return MemberPhase.DOWNLOADING;
        }

        @Override
        public String message() {
            return totals.equals(FileTotals.UNKNOWN) ? "reads the manifest" : "downloads";
        }

        @Override
        public Step onOrder(LoadOrder next) {
            if (next.isOlderThan(loadId())) {
                return Step.to(this);
            }
            return next.loadId() == loadId() && next.wantsStaged()
                    ? Step.to(new Fetching(next, attempt, totals))
                    : Step.to(new Stopping(loadId(), attempt, totals, next), new Effect.Stop(attempt));
        }

        @Override
        public Step onManifest(long ofAttempt, FileTotals read) {
            return Step.to(ofAttempt == attempt ? new Fetching(order, attempt, read) : this);
        }

        @Override
        public Step onFetched(long ofAttempt) {
            if (ofAttempt != attempt) {
                return Step.to(this);
            }
            return Step.to(
                    new Verifying(order, attempt + 1, totals, order.hasFullChecks()),
                    new Effect.ReleaseSlot(),
                    new Effect.Verify(order, attempt + 1));
        }

        @Override
        public Step onFailed(long ofAttempt, LoadError error, boolean ofNode) {
            return ofAttempt != attempt
                    ? Step.to(this)
                    : Step.to(new AtRest.Failed(order, attempt, totals, error, ofNode), new Effect.ReleaseSlot());
        }

        @Override
        public Step onStopped(long ofAttempt) {
            // This state machine did not request the stop, so the server is shutting down and no more events follow.
            return ofAttempt != attempt
                    ? Step.to(this)
                    : Step.to(new AtRest.Paused(order, attempt), new Effect.ReleaseSlot());
        }

        @Override
        public Step onPublished(long ofLoadId, long decree) {
            return ofLoadId < loadId()
                    ? Step.to(this)
                    : Step.to(new Stopping(loadId(), attempt, totals, LoadOrder.NOTHING), new Effect.Stop(attempt));
        }
    }

    /**
     * Verifies the downloaded files.
     *
     * @param fullChecks includes the full checks, which one member runs for the group
     */
    record Verifying(LoadOrder order, long attempt, FileTotals totals, boolean fullChecks) implements OnTheWay {
        @Override
        public long loadId() {
            return order.loadId();
        }

        @Override
        public MemberPhase phase() {
            return MemberPhase.DOWNLOADING;
        }

        @Override
        public String message() {
            return fullChecks ? "checks every block, key and value" : "checks what it has";
        }

        @Override
        public Step onOrder(LoadOrder next) {
            if (next.isOlderThan(loadId())) {
                return Step.to(this);
            }
            // The order may name a different verifier. That is evaluated after the running checks finish.
            return next.loadId() == loadId() && next.wantsStaged()
                    ? Step.to(new Verifying(next, attempt, totals, fullChecks))
                    : Step.to(new Stopping(loadId(), attempt, totals, next), new Effect.Stop(attempt));
        }

        @Override
        public Step onVerified(long ofAttempt) {
            return ofAttempt != attempt
                    ? Step.to(this)
                    : new AtRest.Staged(loadId(), attempt, totals, fullChecks).onOrder(order);
        }

        @Override
        public Step onFailed(long ofAttempt, LoadError error, boolean ofNode) {
            return Step.to(ofAttempt != attempt ? this : new AtRest.Failed(order, attempt, totals, error, ofNode));
        }

        @Override
        public Step onStopped(long ofAttempt) {
            return Step.to(ofAttempt != attempt ? this : new AtRest.Paused(order, attempt));
        }

        @Override
        public Step onPublished(long ofLoadId, long decree) {
            return ofLoadId < loadId()
                    ? Step.to(this)
                    : Step.to(new Stopping(loadId(), attempt, totals, LoadOrder.NOTHING), new Effect.Stop(attempt));
        }
    }

    /** Waits for canceled work to end, then executes the order {@code then}. */
    record Stopping(long loadId, long attempt, FileTotals totals, LoadOrder then) implements OnTheWay {
        @Override
        public MemberPhase phase() {
            return MemberPhase.DOWNLOADING;
        }

        @Override
        public String message() {
            return "stops its work";
        }

        @Override
        public Step onOrder(LoadOrder order) {
            return Step.to(OrderRules.isOld(order, loadId, then) ? this : withOrder(order));
        }

        private Stopping withOrder(LoadOrder order) {
            return new Stopping(loadId, attempt, totals, order);
        }

        @Override
        public Step onFetched(long ofAttempt) {
            return onStopped(ofAttempt);
        }

        @Override
        public Step onVerified(long ofAttempt) {
            return onStopped(ofAttempt);
        }

        @Override
        public Step onFailed(long ofAttempt, LoadError error, boolean ofNode) {
            return onStopped(ofAttempt);
        }

        @Override
        public Step onStopped(long ofAttempt) {
            if (ofAttempt != attempt) {
                return Step.to(this);
            }
            Step next = then.loadId() == loadId && !then.cleansUp()
                    ? OrderRules.begin(then, attempt)
                    : OrderRules.replace(loadId, then, attempt);
            List<Effect> effects = new ArrayList<>();
            effects.add(new Effect.ReleaseSlot());
            effects.addAll(next.effects());
            return new Step(next.next(), effects);
        }

        @Override
        public Step onPublished(long ofLoadId, long decree) {
            return Step.to(this);
        }
    }

    /** Waits for the files to be deleted, then executes the order {@code then}. */
    record CleaningUp(long loadId, long attempt, LoadOrder then) implements OnTheWay {
        @Override
        public MemberPhase phase() {
            return MemberPhase.PAUSED;
        }

        @Override
        public String message() {
            return "deletes what it has of the load";
        }

        @Override
        public Step onOrder(LoadOrder order) {
            return Step.to(OrderRules.isOld(order, loadId, then) ? this : new CleaningUp(loadId, attempt, order));
        }

        @Override
        public Step onDeleted(long upToLoadId) {
            if (upToLoadId < loadId) {
                return Step.to(this);
            }
            // An order with load id 0 does not finish the deleted load, which may be ordered again.
            long cleanedUpTo = then.cleansUp() ? then.loadId() : then.loadId() - 1;
            return new AtRest.Idle(Math.max(0, cleanedUpTo), attempt).onOrder(then);
        }

        @Override
        public Step onPublished(long ofLoadId, long decree) {
            return Step.to(this);
        }
    }
}
