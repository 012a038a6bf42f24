package dev.sluice.replica.upkeep;

import dev.sluice.replica.checkpoint.NodeCheckpoints;
import dev.sluice.replica.compaction.CompactionTurns;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.storage.StorageServices;

/** The server-wide services that the background work of a replica needs. */
public interface UpkeepServices extends StorageServices {
    AgreedClock agreedClock();

    CompactionTurns compactions();

    /** Writes app checkpoints. */
    NodeCheckpoints saves();

    NodeScrubs scrubs();
}
