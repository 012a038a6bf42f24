package dev.sluice.common.view;

import dev.sluice.common.rpc.StoreHints;
import dev.sluice.wire.bulkload.LoadReason;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The kinds of a {@link LoadReason} that this release knows. Their names are on the wire and in JSON, and never change. */
public enum ReasonKind {
    NOT_REPORTED(Effect.ROUTINE),
    SLOT_QUEUE(Effect.ROUTINE),
    DOWNLOADING(Effect.ROUTINE),
    VERIFYING(Effect.ROUTINE),
    PREPARING(Effect.ROUTINE),
    STAGED(Effect.ROUTINE),
    PUBLISH_QUEUE(Effect.ROUTINE),
    PUBLISHED(Effect.ROUTINE),
    STOPPING(Effect.ROUTINE),
    PAUSED(Effect.ROUTINE),
    CLEANING_UP(Effect.ROUTINE),
    BANDWIDTH_LIMIT(Effect.THROTTLE),
    ADAPTIVE_THROTTLE(Effect.THROTTLE),
    CPU_BUDGET(Effect.THROTTLE),
    WRITE_LIMIT(Effect.THROTTLE),
    SLOT_BLOCKED(Effect.OBSTACLE),
    STORE_FAULT(Effect.OBSTACLE),
    FILE_UNSEEN(Effect.OBSTACLE),
    LEFTOVER(Effect.OBSTACLE),
    NO_PRIMARY(Effect.OBSTACLE),
    TOO_FEW_MEMBERS(Effect.OBSTACLE),
    DEAD(Effect.OBSTACLE),
    MAY_RETURN(Effect.OBSTACLE),
    ERROR(Effect.OBSTACLE),
    HELD(Effect.OBSTACLE),
    ABORTED(Effect.OBSTACLE),
    UNKNOWN(Effect.OBSTACLE);

    /** Whether every load passes through a reason, is slowed by it, or is held back by it. */
    public enum Effect {
        ROUTINE,
        THROTTLE,
        OBSTACLE
    }

    private static final Map<String, ReasonKind> BY_WIRE_NAME =
            Arrays.stream(values()).collect(Collectors.toMap(kind -> kind.wireName, kind -> kind));

    public final Effect effect;
    private final String wireName = name().toLowerCase(Locale.ROOT);

    ReasonKind(Effect effect) {
        this.effect = effect;
    }

    public static ReasonKind of(LoadReason reason) {
        return BY_WIRE_NAME.getOrDefault(reason.getKind(), UNKNOWN);
    }

    public LoadReason reason(String text) {
        return new LoadReason().setKind(wireName).setText(text);
    }

    /** Like {@link #reason}, but singles out the store's error to which the meta leader reacts. */
    public LoadReason fault(String error) {
        return (error.contains(StoreHints.UNSEEN) ? FILE_UNSEEN : this).reason(error);
    }
}
