package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.sluice.common.HostPort;

/** What concerns images of the state. */
public sealed interface ImageRecord extends MetaRecord {
    @Override
    default int since() {
        return 3;
    }

    /** That member is to write an image of the state as it is after the entry in which this stands. */
    @JsonTypeName("checkpoint_asked")
    record CheckpointAsked(long task, HostPort member, long atMs) implements ImageRecord {
        @Override
        public MetaState replayOn(MetaState state) {
            return state.withCheckpoints(state.checkpoints().asked(new MetaImages.Task(task, member, atMs)));
        }
    }

    /** The image is there, and its digest is the one that the leader had at that index. */
    @JsonTypeName("checkpoint_made")
    record CheckpointMade(long task, long index, long digest, long bytes, long atMs) implements ImageRecord {
        @Override
        public MetaState replayOn(MetaState state) {
            return state.withCheckpoints(state.checkpoints().made(task, index, digest, bytes, atMs));
        }
    }

    /** There will be no image of that task. */
    @JsonTypeName("checkpoint_given_up")
    record CheckpointGivenUp(long task, String why, long atMs) implements ImageRecord {
        @Override
        public MetaState replayOn(MetaState state) {
            return state.withCheckpoints(state.checkpoints().givenUp(task, why, atMs));
        }
    }
}
