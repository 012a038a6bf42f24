package dev.sluice.replica.lifecycle;

import dev.sluice.common.file.NewerFormatException;
import dev.sluice.replica.disk.ChecksummedJson.CorruptFileException;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.wire.internal.PartitionDirective;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A replica that lies on a disk and cannot be opened, or is not to be as it is. */
final class DamagedReplica {
    private final ReplicaDirectory directory;
    /** What it says it is; null if that was not looked at. */
    private final ReplicaDirectory.@Nullable Identity identity;

    private final String message;
    /** A later release has written it: nothing takes its place. */
    private final boolean isNewer;

    /** Its disk had no room to open it: it is opened once there is some, whoever else has the data. */
    private final boolean waitsForRoom;
    /** It does not lie there any more: what does is left of a try to make it anew. */
    private volatile boolean isAside;

    private @Nullable PartitionDirective newest;

    private DamagedReplica(
            ReplicaDirectory directory,
            ReplicaDirectory.@Nullable Identity identity,
            String message,
            boolean isNewer,
            boolean waitsForRoom) {
        this.directory = directory;
        this.identity = identity;
        this.message = message;
        this.isNewer = isNewer;
        this.waitsForRoom = waitsForRoom;
    }

    /** One that this kept from being opened. */
    static DamagedReplica by(
            Exception failure,
            ReplicaDirectory directory,
            ReplicaDirectory.@Nullable Identity identity,
            DataDirectories disks) {
        boolean isNewer = NewerFormatException.isBehind(failure);
        String message = String.valueOf(failure.getMessage());
        return new DamagedReplica(
                directory, identity, message, isNewer, !isNewer && disks.isFull(directory.path(), message));
    }

    /** A replica whose {@code replica.json} is corrupt or missing. */
    static DamagedReplica unidentified(ReplicaDirectory directory, CorruptFileException cause) {
        return new DamagedReplica(directory, null, String.valueOf(cause.getMessage()), false, false);
    }

    /** One that was open, and is to learn anew. */
    static DamagedReplica takenOut(ReplicaDirectory directory) {
        return new DamagedReplica(directory, null, "taken out", false, false);
    }

    Path path() {
        return directory.path();
    }

    ReplicaDirectory.@Nullable Identity identity() {
        return identity;
    }

    String message() {
        return message;
    }

    /** Why it is not open, for the log. */
    String describe() {
        if (isNewer) {
            return "of a later release, and left alone";
        }
        return waitsForRoom
                ? "not opened, as its disk is full; it is once there is room"
                : "damaged, and left as it is until the leader makes this node a learner";
    }

    boolean isAside() {
        return isAside;
    }

    void noteAside() {
        isAside = true;
    }

    /** What the leader wants by now; what it said before does not count any more. */
    void hear(PartitionDirective directive) {
        newest = ReplicaTable.newer(newest, directive);
    }

    @Nullable
    PartitionDirective newest() {
        return newest;
    }

    /** True if one that learns may take its place. */
    boolean mayBeReplaced() {
        return !isNewer && !waitsForRoom;
    }

    /** True if it may be opened as it is once its disk is in order, whatever the leader does with others. */
    boolean mayOpenAgain(Predicate<PartitionDirective> isAlone) {
        return !isAside && !isNewer && (waitsForRoom || (newest != null && isAlone.test(newest)));
    }
}
