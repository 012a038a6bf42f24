package dev.sluice.replica.load;

import dev.sluice.bulkload.load.member.InactiveMemberState;
import dev.sluice.bulkload.load.member.MemberState;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.common.metrics.Metrics;
import java.util.concurrent.atomic.LongAdder;

/** The bulk load counters of a node since its process started. Thread-safe. */
final class LoadCounts {
    private final LongAdder filesFetched = new LongAdder();
    private final LongAdder filesFailed = new LongAdder();
    private final LongAdder bytesFetched = new LongAdder();
    private final LongAdder bytesRelayed = new LongAdder();
    private final LongAdder succeeded = new LongAdder();
    private final LongAdder failed = new LongAdder();

    void fetched(DownloadProgress end) {
        filesFetched.add(end.filesDone());
        bytesFetched.add(end.bytesFetched());
        bytesRelayed.add(end.bytesRelayed());
    }

    /** Counts only the bytes, because the download that completes the load counts the files. */
    void transferred(DownloadProgress end) {
        bytesFetched.add(end.bytesFetched());
        bytesRelayed.add(end.bytesRelayed());
    }

    /** Counts a download that failed on a file. */
    void fetchFailed(DownloadProgress end) {
        filesFetched.add(end.filesDone());
        filesFailed.increment();
        bytesFetched.add(end.bytesFetched());
        bytesRelayed.add(end.bytesRelayed());
    }

    /** Counts a state change of a replica's load. */
    void reached(MemberState state) {
        if (state instanceof InactiveMemberState.Published) {
            succeeded.increment();
        } else if (state instanceof InactiveMemberState.Failed) {
            failed.increment();
        }
    }

    void register(Metrics metrics) {
        metrics.counter(
                "bulk_load_download_file_successful_count", "Files downloaded and verified.", filesFetched::sum);
        metrics.counter("bulk_load_download_file_failed_count", "File downloads that failed.", filesFailed::sum);
        metrics.counter("bulk_load_download_file_bytes", "Bytes downloaded from the block store.", bytesFetched::sum);
        metrics.counter(
                "bulk_load_download_file_relayed_bytes",
                "Bytes downloaded from other replicas instead of the block store.",
                bytesRelayed::sum);
        metrics.counter("bulk_load_successful_count", "Loads that a replica published.", succeeded::sum);
        metrics.counter("bulk_load_failed_count", "Loads that failed on a replica.", failed::sum);
        metrics.counter(
                "bulk_load_ingestion_rejected_write_requests",
                "Writes rejected during an ingest, for Pegasus' dashboards. It stays 0, because writes wait for an ingest. It does"
                        + " not count the Redis writes and entity deletes that fail during a replace that would discard them.",
                () -> 0);
    }
}
