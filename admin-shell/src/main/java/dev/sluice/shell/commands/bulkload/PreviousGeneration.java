package dev.sluice.shell.commands.bulkload;

import dev.sluice.client.AdminClient;
import dev.sluice.common.status.AppSummary;
import dev.sluice.shell.cli.ShellFailure;
import dev.sluice.shell.display.DisplayFormats;
import dev.sluice.shell.display.StatusView;
import java.time.ZoneId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What {@code rollback_bulk_load} would do now. Only the primaries know which generations they still keep.
 *
 * @param generation null if there is none, or the primaries have not answered
 * @param description of the generation, or why there is none
 * @param flags that the rollback needs
 */
public record PreviousGeneration(@Nullable Long generation, String description, String flags) {
    static final String EMPTY = "an empty app";

    /** A hung primary must not hold up a status. */
    private static final long ANSWER_MS = 2_000;

    public static PreviousGeneration of(AdminClient admin, AppSummary app, ZoneId zone) {
        AppGenerations kept;
        try {
            kept = CompletableFuture.supplyAsync(() -> AppGenerations.query(admin, app.name()))
                    .orTimeout(ANSWER_MS, TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException e) {
            String cause = e.getCause() instanceof ShellFailure
                    ? String.valueOf(e.getCause().getMessage())
                    : "a primary has not answered; query_generations asks again";
            return new PreviousGeneration(null, "unknown: " + cause, "");
        }
        if (kept.partitions().values().stream().anyMatch(generations -> generations.size() < 2)) {
            return new PreviousGeneration(null, "nothing: no previous generation is kept", "");
        }
        try {
            long target = kept.previous();
            AppGenerations.Lacks lacks = kept.lacksOf(target);
            String loaded = app.findLoad(target)
                    .map(load -> (DisplayFormats.count(load.records(), load.rows()) + " from ").stripLeading()
                            + StatusView.describeInput(load, zone))
                    .orElse("generation " + target);
            boolean keeps = lacks.canKeepWrites() && !lacks.hasDiscardedWrites();
            return new PreviousGeneration(
                    target,
                    kept.isEmptyEverywhere(target) ? EMPTY : loaded,
                    keeps ? " --keep-writes" : lacks.writes() + lacks.mergedRows() > 0 ? " --hide-writes" : "");
        } catch (ShellFailure e) {
            return new PreviousGeneration(null, "unknown: " + e.getMessage(), "");
        }
    }
}
