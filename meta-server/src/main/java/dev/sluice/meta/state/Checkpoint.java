package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sluice.bulkload.load.LoadSource;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint of an app that this cluster has made, and may delete.
 *
 * @param provider name of a {@code [block_service.<name>]} section
 * @param root the checkpoint is the file set {@code <root>/<epoch>/<appName>}
 * @param appName that the app had then
 * @param atMs when it was begun, since 1970
 * @param endedAtMs when it was complete
 * @param isScheduled a schedule wanted it, and says how long it stays
 * @param isGivenUp its files are being deleted
 * @param damage why the last verification found it corrupt; null if it did not
 */
public record Checkpoint(
        long epoch,
        String provider,
        String root,
        String appName,
        long atMs,
        long endedAtMs,
        boolean isScheduled,
        boolean isGivenUp,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String damage) {
    static Checkpoint of(CheckpointRun save) {
        return new Checkpoint(
                save.epoch(),
                save.provider(),
                save.root(),
                save.appName(),
                save.startedAtMs(),
                save.endedAtMs(),
                save.isScheduled(),
                false,
                null);
    }

    /** Epochs are of one clock: the same one under another path is a copy, or the same place under another name. */
    public boolean isReadBy(LoadSource source) {
        return source.cluster().equals(Long.toString(epoch)) && source.app().equals(appName);
    }

    /** No schedule says any more how long it stays. */
    Checkpoint released() {
        return new Checkpoint(epoch, provider, root, appName, atMs, endedAtMs, false, isGivenUp, damage);
    }

    Checkpoint givenUp() {
        return new Checkpoint(epoch, provider, root, appName, atMs, endedAtMs, isScheduled, true, damage);
    }

    Checkpoint withDamage(@Nullable String found) {
        return new Checkpoint(epoch, provider, root, appName, atMs, endedAtMs, isScheduled, isGivenUp, found);
    }
}
