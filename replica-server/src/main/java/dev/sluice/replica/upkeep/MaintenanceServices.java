package dev.sluice.replica.upkeep;

import dev.sluice.replica.checkpoint.NodeCheckpoints;
import dev.sluice.replica.compaction.CompactionSlots;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.storage.StorageServices;

/** The server-wide services that the background work of a replica needs. */
public interface MaintenanceServices extends StorageServices {
    AgreedClock agreedClock();

    CompactionSlots compactions();

    /** Writes app checkpoints. */
    NodeCheckpoints saves();

    NodeScrubs scrubs();
}
