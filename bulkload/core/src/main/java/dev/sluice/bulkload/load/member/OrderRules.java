package dev.sluice.bulkload.load.member;

import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.LoadOrder;

/** Transitions for load orders that are shared by all replica states. */
final class OrderRules {
    private OrderRules() {}

    static Step begin(LoadOrder order, long attempt) {
        return switch (order.goal()) {
            case DOWNLOAD, PUBLISH ->
                order.isRollback()
                        ? lookForGeneration(order, attempt + 1)
                        : Step.to(new OnTheWay.Waiting(order, attempt), new Effect.RequestSlot(order));
            case PAUSE -> Step.to(new AtRest.Paused(order, attempt));
            case CLEAN_UP ->
                Step.to(new OnTheWay.CleaningUp(order.loadId(), attempt, order), new Effect.Delete(order.loadId()));
        };
    }

    /** A rollback downloads nothing. It only verifies that the generation is retained. */
    static Step lookForGeneration(LoadOrder order, long attempt) {
        FileTotals nothing = new FileTotals(order.manifestDigest(), 0, 0);
        return check(order, attempt, nothing, order.hasFullChecks());
    }

    /** Starts the verification. */
    static Step check(LoadOrder order, long attempt, FileTotals totals, boolean fullChecks) {
        return Step.to(
                new OnTheWay.Verifying(order, attempt, totals, fullChecks),
                order.isRollback() ? new Effect.LookForGeneration(order, attempt) : new Effect.Verify(order, attempt));
    }

    /** Deletes the files of an earlier load, then executes the order. */
    static Step replace(long oldLoadId, LoadOrder order, long attempt) {
        return Step.to(new OnTheWay.CleaningUp(oldLoadId, attempt, order), new Effect.Delete(oldLoadId));
    }

    /** Whether the order is stale. A load never resumes after its cleanup was ordered, so an order to resume it must be older. */
    static boolean isOld(LoadOrder order, long loadId, LoadOrder then) {
        boolean afterTheEnd = then.cleansUp() && !order.cleansUp() && order.loadId() <= then.loadId();
        return afterTheEnd || order.isOlderThan(Math.max(loadId, then.loadId()));
    }
}
