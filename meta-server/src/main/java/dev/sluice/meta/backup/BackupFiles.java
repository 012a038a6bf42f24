package dev.sluice.meta.backup;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.bulkload.store.BlockWriter;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.RetryingStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.write.BuildName;
import dev.sluice.meta.image.DamagedImageException;
import dev.sluice.meta.image.ImageStore;
import dev.sluice.meta.load.StoreExecutors;
import dev.sluice.meta.state.HistoryPosition;
import dev.sluice.meta.state.MetaState;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads meta backups, which are meta images named {@code <root>/<cluster id>/meta-<era>-<term>-<index>-<time>}. The position
 * orders them, so a wrong clock does no harm. The work runs on store threads, and a store that hangs blocks only its own.
 */
public final class BackupFiles {
    /** The number of backups of a cluster that are kept below one root. */
    static final int KEPT = 24;

    private static final Logger LOG = LoggerFactory.getLogger(BackupFiles.class);
    private static final Pattern NAME = Pattern.compile("meta-\\d{10}-\\d{10}-\\d{19}-\\d{8}T\\d{6}Z");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final BlockStores stores;
    private final StoreExecutors threads;
    private final ImageStore images;

    public BackupFiles(BlockStores stores, StoreExecutors threads, ImageStore images) {
        this.stores = stores;
        this.threads = threads;
        this.images = images;
    }

    /** Writes a backup, deletes the oldest ones, and completes with its location. */
    CompletableFuture<String> write(String root, HistoryPosition position, MetaState state, long wallMs) {
        String name = String.format(
                Locale.ROOT,
                "meta-%010d-%010d-%019d-%s",
                position.era(),
                position.term(),
                position.index(),
                TIME.format(Instant.ofEpochMilli(wallMs)));
        return inStore(root, (store, path, patience) -> {
            String directory = child(path, state.clusterId());
            for (String newest : newestFirst(store, directory).stream().limit(1).toList()) {
                if (positionOf(newest).compareTo(positionOf(child(directory, name))) > 0) {
                    throw new IOException(store.describe(newest)
                            + " is ahead of the meta state, so recover would prefer it to a new backup."
                            + " If the meta servers' data was restored from a copy, move the existing backups away");
                }
            }
            patience.run(() -> {
                try (BlockWriter out = store.create(child(directory, name))) {
                    images.export(position.term(), position.index(), state, out);
                    out.commit();
                }
            });
            for (String old : newestFirst(store, directory).stream().skip(KEPT).toList()) {
                patience.run(() -> store.delete(old));
            }
            try {
                store.discardUnfinished(
                        directory, write -> write.isOwn(NAME.asMatchPredicate()) && BuildName.isExpired(write, wallMs));
            } catch (BlockStoreException e) {
                // The backup is complete, and the next one tries again.
                LOG.info("{}: the uploads of killed writers may remain: {}", store.describe(directory), e.getMessage());
            }
            return store.describe(child(directory, name));
        });
    }

    /**
     * Reads the newest intact backup of a cluster.
     *
     * @param place a root, the cluster's directory below it, or one backup
     */
    public CompletableFuture<MetaBackup> read(String place, String clusterId) {
        return inStore(place, (store, path, patience) -> {
            List<String> candidates = findCandidates(store, path, clusterId);
            List<String> skipped = new ArrayList<>();
            for (String file : candidates) {
                try (InputStream in = store.open(file, 0, store.size(file))) {
                    ImageStore.Imported image = images.importFrom(in);
                    if (image.state().clusterId().equals(clusterId)) {
                        return new MetaBackup(store.describe(file), image.position(), image.state(), skipped);
                    }
                    skipped.add(store.describe(file) + " is a backup of cluster "
                            + image.state().clusterId());
                } catch (DamagedImageException e) {
                    skipped.add(store.describe(file) + " is damaged: " + e.reason());
                }
            }
            throw new IOException("it has no intact backup of cluster " + clusterId + ": "
                    + (candidates.isEmpty()
                            ? "its entries are "
                                    + store.list(path).stream().limit(10).toList()
                            : String.join("; ", skipped)));
        });
    }

    private static List<String> findCandidates(BlockStore store, String path, String clusterId)
            throws BlockStoreException {
        if (NAME.matcher(path.substring(path.lastIndexOf('/') + 1)).matches()) {
            return List.of(path);
        }
        List<String> below = newestFirst(store, child(path, clusterId));
        return below.isEmpty() ? newestFirst(store, path) : below;
    }

    private static List<String> newestFirst(BlockStore store, String directory) throws BlockStoreException {
        return store.list(directory).stream()
                .filter(NAME.asMatchPredicate())
                .sorted(Comparator.reverseOrder())
                .map(name -> child(directory, name))
                .toList();
    }

    /** The backup's path without its time. */
    private static String positionOf(String backup) {
        return backup.substring(0, backup.lastIndexOf('-'));
    }

    private static String child(String directory, String name) {
        return directory.endsWith("/") ? directory + name : directory + "/" + name;
    }

    private interface Work<T> {
        /** The store retries reads. Writes need the patience. */
        T run(BlockStore store, String path, Patience patience) throws IOException;
    }

    /** The future fails with the cause itself, whose message is meant for operators. A timeout of the future ends the retries. */
    private <T> CompletableFuture<T> inStore(String place, Work<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        StopSignal stop = new StopSignal();
        var _ = result.whenComplete((answer, failure) -> stop.stop());
        threads.of("meta-backups", place).execute(() -> {
            try {
                BlockStores.Place found = stores.find(place);
                BlockStore store = stores.require(found.provider());
                Patience patience = new Patience(store, stop);
                result.complete(work.run(new RetryingStore(store, patience), found.path(), patience));
            } catch (IOException | SourceException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }
}
