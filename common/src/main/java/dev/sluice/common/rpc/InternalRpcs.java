package dev.sluice.common.rpc;

import dev.sluice.wire.internal.EpochRowsReply;
import dev.sluice.wire.internal.EpochRowsRequest;
import dev.sluice.wire.internal.GroupLoadReply;
import dev.sluice.wire.internal.GroupLoadRequest;
import dev.sluice.wire.internal.Hello;
import dev.sluice.wire.internal.HelloReply;
import dev.sluice.wire.internal.LearnEndReply;
import dev.sluice.wire.internal.LearnEndRequest;
import dev.sluice.wire.internal.LearnFileReply;
import dev.sluice.wire.internal.LearnFileRequest;
import dev.sluice.wire.internal.LearnReply;
import dev.sluice.wire.internal.LearnRequest;
import dev.sluice.wire.internal.LoadPartReply;
import dev.sluice.wire.internal.LoadPartRequest;
import dev.sluice.wire.internal.LoadPrefetchReply;
import dev.sluice.wire.internal.LoadPrefetchRequest;
import dev.sluice.wire.internal.LoadProgressReply;
import dev.sluice.wire.internal.LoadProgressRequest;
import dev.sluice.wire.internal.MetaCheckpointReply;
import dev.sluice.wire.internal.MetaCheckpointRequest;
import dev.sluice.wire.internal.MetaImageReply;
import dev.sluice.wire.internal.MetaImageRequest;
import dev.sluice.wire.internal.NodeStreamDown;
import dev.sluice.wire.internal.NodeStreamUp;
import dev.sluice.wire.internal.PartitionSizeReply;
import dev.sluice.wire.internal.PartitionSizeRequest;
import dev.sluice.wire.internal.PrepareReply;
import dev.sluice.wire.internal.PrepareRequest;
import dev.sluice.wire.internal.Probe;

/** The RPCs between the servers of one cluster. They are not available on client connections. */
public final class InternalRpcs {
    /** Task codes with this prefix are sent on a connection that started with a hello. */
    public static final String PREFIX = "SLUICE_";

    /** A stream. */
    public static final Rpc<NodeStreamUp, NodeStreamDown> NODE_STREAM =
            new Rpc<>("SLUICE_NODE_STREAM", NodeStreamUp::new, NodeStreamDown::new);

    /** A stream. */
    public static final Rpc<Probe, Probe> PROBE = new Rpc<>("SLUICE_PROBE", Probe::new, Probe::new);

    public static final Rpc<Probe, Probe> PROBE_BACK = new Rpc<>("SLUICE_PROBE_BACK", Probe::new, Probe::new);
    public static final Rpc<PrepareRequest, PrepareReply> PREPARE =
            new Rpc<>("SLUICE_PREPARE", PrepareRequest::new, PrepareReply::new);

    public static final Rpc<LearnRequest, LearnReply> LEARN =
            new Rpc<>("SLUICE_LEARN", LearnRequest::new, LearnReply::new);

    public static final Rpc<LearnFileRequest, LearnFileReply> LEARN_FILE =
            new Rpc<>("SLUICE_LEARN_FILE", LearnFileRequest::new, LearnFileReply::new);

    public static final Rpc<LearnEndRequest, LearnEndReply> LEARN_END =
            new Rpc<>("SLUICE_LEARN_END", LearnEndRequest::new, LearnEndReply::new);

    public static final Rpc<EpochRowsRequest, EpochRowsReply> EPOCH_ROWS =
            new Rpc<>("SLUICE_EPOCH_ROWS", EpochRowsRequest::new, EpochRowsReply::new);

    public static final Rpc<GroupLoadRequest, GroupLoadReply> GROUP_LOAD =
            new Rpc<>("SLUICE_GROUP_LOAD", GroupLoadRequest::new, GroupLoadReply::new);

    public static final Rpc<LoadProgressRequest, LoadProgressReply> LOAD_PROGRESS =
            new Rpc<>("SLUICE_LOAD_PROGRESS", LoadProgressRequest::new, LoadProgressReply::new);

    public static final Rpc<LoadPartRequest, LoadPartReply> LOAD_PART =
            new Rpc<>("SLUICE_LOAD_PART", LoadPartRequest::new, LoadPartReply::new);

    public static final Rpc<LoadPrefetchRequest, LoadPrefetchReply> LOAD_PREFETCH =
            new Rpc<>("SLUICE_LOAD_PREFETCH", LoadPrefetchRequest::new, LoadPrefetchReply::new);

    public static final Rpc<PartitionSizeRequest, PartitionSizeReply> PARTITION_SIZE =
            new Rpc<>("SLUICE_PARTITION_SIZE", PartitionSizeRequest::new, PartitionSizeReply::new);

    public static final Rpc<MetaCheckpointRequest, MetaCheckpointReply> META_CHECKPOINT =
            new Rpc<>("SLUICE_META_CHECKPOINT", MetaCheckpointRequest::new, MetaCheckpointReply::new);

    public static final Rpc<MetaImageRequest, MetaImageReply> META_IMAGE =
            new Rpc<>("SLUICE_META_IMAGE", MetaImageRequest::new, MetaImageReply::new);

    /** The first request on every connection between servers; handled inside this package. */
    public static final Rpc<Hello, HelloReply> HELLO = new Rpc<>("SLUICE_HELLO", Hello::new, HelloReply::new);

    private InternalRpcs() {}

    /** Prepares must not wait behind file transfers, and a backlog of prepares must not delay other requests. */
    public static boolean hasOwnConnection(Rpc<?, ?> rpc) {
        return rpc.taskCode().equals(PREPARE.taskCode());
    }
}
