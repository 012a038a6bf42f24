package dev.sluice.replica.learn;

import dev.sluice.common.rpc.RpcClient;
import dev.sluice.replica.storage.StorageServices;

/** The server-wide services that learning needs. */
public interface LearnServices extends StorageServices {
    RpcClient rpc();

    /** Holds the RocksDB checkpoints that learners download from this server. */
    LearnerCheckpointStore checkpointStore();

    /** Downloads RocksDB checkpoints from primaries. */
    CheckpointDownloader downloader();
}
