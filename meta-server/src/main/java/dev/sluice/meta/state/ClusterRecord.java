package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.sluice.common.rpc.Formats;

/** What concerns the cluster as a whole. */
public sealed interface ClusterRecord extends MetaRecord {
    /** The first record of all: the cluster has a name for ever. */
    @JsonTypeName("cluster_created")
    record ClusterCreated(String clusterId, long atMs, FunctionLevel level) implements ClusterRecord {
        @Override
        public MetaState replayOn(MetaState state) {
            if (!state.clusterId().isEmpty()) {
                throw new IllegalArgumentException(
                        "cluster " + state.clusterId() + " would be created again as " + clusterId);
            }
            return state.withClusterId(clusterId).withFunctionLevel(level);
        }
    }

    /** All apps that are there were rebuilt from what replica servers hold; ids up to that one may be taken. */
    @JsonTypeName("cluster_rebuilt")
    record ClusterRebuilt(int lastAppId) implements ClusterRecord {
        @Override
        public int since() {
            return 2;
        }

        @Override
        public MetaState replayOn(MetaState state) {
            return state.withFormerApps(lastAppId);
        }
    }

    /** Every server reads that format version, so it is written from here on. There is no way back. */
    @JsonTypeName("format_raised")
    record FormatRaised(int format) implements ClusterRecord {
        @Override
        public int since() {
            return Math.max(2, format);
        }

        @Override
        public MetaState replayOn(MetaState state) {
            if (format <= state.format() || format > Formats.NEWEST) {
                throw new IllegalArgumentException("format version " + format + " after " + state.format()
                        + ": this server reads up to " + Formats.NEWEST);
            }
            return CheckpointRecord.onFormatRaised(state.withFormat(format), state.format());
        }
    }

    /** An operator said how much the meta server does by itself. */
    @JsonTypeName("function_level_set")
    record FunctionLevelSet(FunctionLevel level) implements ClusterRecord {
        @Override
        public MetaState replayOn(MetaState state) {
            return state.withFunctionLevel(level);
        }
    }
}
