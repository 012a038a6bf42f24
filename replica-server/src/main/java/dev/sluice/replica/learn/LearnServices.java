package dev.sluice.replica.learn;

/**
 * The server-wide services that learning needs.
 *
 * @param checkpointStore holds the RocksDB checkpoints that learners download from this server
 * @param downloader downloads RocksDB checkpoints from primaries
 */
public record LearnServices(LearnerCheckpointStore checkpointStore, CheckpointDownloader downloader) {}
