package dev.sluice.client;

import dev.sluice.wire.admin.ListedBackup;

/**
 * A checkpoint as a look into its directory shows it.
 *
 * @param epoch identifies it and grows from one checkpoint to the next; not a time
 * @param app that was saved, under the name that it had
 * @param place as a person would look for it
 * @param fault why it cannot be restored; empty if all of it is there
 * @param bytes of its files
 * @param parentEpoch of the checkpoint that it was compared with, to write only what had changed; 0 for none. It does not need that one
 * @param startedAtMs when it was begun, since 1970; estimated from the epoch if the cluster has no record of the checkpoint
 */
public record StoredCheckpoint(
        long epoch, String app, String place, String fault, long rows, long bytes, long parentEpoch, long startedAtMs) {
    /** Estimates the start time from the epoch. */
    public StoredCheckpoint(
            long epoch, String app, String place, String fault, long rows, long bytes, long parentEpoch) {
        this(epoch, app, place, fault, rows, bytes, parentEpoch, epoch);
    }

    /** One without a parent. */
    public StoredCheckpoint(long epoch, String app, String place, String fault, long rows, long bytes) {
        this(epoch, app, place, fault, rows, bytes, 0);
    }

    /** True if it can be restored: every file is there with its size. */
    public boolean isGood() {
        return fault.isEmpty();
    }

    static StoredCheckpoint of(ListedBackup listed) {
        return new StoredCheckpoint(
                listed.getEpoch(),
                listed.getAppName(),
                listed.getPlace(),
                listed.isGood() ? "" : listed.getMessage(),
                listed.getRows(),
                listed.getBytes(),
                listed.getParentEpoch(),
                listed.isSetStartedAtMs() ? listed.getStartedAtMs() : listed.getEpoch());
    }
}
