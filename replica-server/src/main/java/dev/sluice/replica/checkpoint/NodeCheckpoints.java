package dev.sluice.replica.checkpoint;

import dev.sluice.bulkload.build.PartitionSink;
import dev.sluice.bulkload.build.UnfitParentException;
import dev.sluice.bulkload.checkpoint.PartitionUpload;
import dev.sluice.bulkload.checkpoint.PartitionUpload.Parent;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.transfer.TransferSlots;
import dev.sluice.bulkload.transfer.TransferThrottle;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.time.Clock;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * What the saves of all replicas of a node share.
 *
 * @param throttle what the node may move
 * @param slots limit how many partitions are written at once
 * @param threads start every task at once; the slots bound their number
 * @param sinks brings rows into stores
 */
public record NodeCheckpoints(
        BlockStores stores,
        TransferThrottle throttle,
        Clock clock,
        TransferSlots slots,
        Executor threads,
        Sinks sinks) {
    /** Opens what brings the rows of a partition into a store. */
    @FunctionalInterface
    public interface Sinks {
        /**
         * Begins a partition.
         *
         * @param parent an older set: only what has changed since is written; empty: all rows are
         * @param directory for what is on its way
         */
        PartitionSink open(
                BlockStore store,
                FileSetLocation location,
                Optional<FileSetLocation> parent,
                int partitionIndex,
                Path directory,
                StopSignal stop);

        /**
         * Begins a partition that takes over the files of a set that was loaded, and writes what differs from them.
         *
         * @param digest of the manifest that the partition has loaded
         */
        default PartitionSink openOnLoaded(
                BlockStore store,
                FileSetLocation location,
                FileSetLocation loaded,
                String digest,
                int partitionIndex,
                Path directory,
                StopSignal stop)
                throws UnfitParentException {
            throw new UnfitParentException("loaded files are not taken over here");
        }
    }

    /** Those of a server: rows become SST files. */
    public static NodeCheckpoints uploading(
            BlockStores stores, TransferThrottle throttle, Clock clock, int concurrentMax, Executor threads) {
        return new NodeCheckpoints(
                stores,
                throttle,
                clock,
                new TransferSlots(concurrentMax, throttle, clock),
                threads,
                new Uploads(throttle, clock));
    }

    private record Uploads(TransferThrottle throttle, Clock clock) implements Sinks {
        @Override
        public PartitionSink open(
                BlockStore store,
                FileSetLocation location,
                Optional<FileSetLocation> parent,
                int partitionIndex,
                Path directory,
                StopSignal stop) {
            Optional<Parent> older = parent.map(set -> new Parent(set, throttle, clock, stop));
            return new PartitionUpload(
                    store, location, older, partitionIndex, directory, new Patience(store, stop), clock.wallMs());
        }

        @Override
        public PartitionSink openOnLoaded(
                BlockStore store,
                FileSetLocation location,
                FileSetLocation loaded,
                String digest,
                int partitionIndex,
                Path directory,
                StopSignal stop) {
            Optional<Parent> older = Optional.of(new Parent(loaded, throttle, clock, stop, Optional.of(digest)));
            return new PartitionUpload(
                    store, location, older, partitionIndex, directory, new Patience(store, stop), clock.wallMs());
        }
    }
}
