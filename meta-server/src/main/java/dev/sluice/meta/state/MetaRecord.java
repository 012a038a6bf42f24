package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.sluice.common.rpc.Formats;

/**
 * One change of the meta state, as it stands in the journal.
 *
 * <p>A record carries all that replaying it needs (times, ids, limits), and replaying reads nothing else. Its name in the
 * journal is its {@code JsonTypeName} and never changes; a field may be added with a value that stands for its absence, at which
 * it is left out.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "record")
public sealed interface MetaRecord
        permits ClusterRecord, AppRecord, PartitionRecord, NodeRecord, LoadRecord, CheckpointRecord, ImageRecord {
    /** Returns the state after this record. */
    MetaState replayOn(MetaState state);

    /** The format version that brought this record: it is written only once the cluster writes that one. */
    default int since() {
        return Formats.FIRST;
    }
}
