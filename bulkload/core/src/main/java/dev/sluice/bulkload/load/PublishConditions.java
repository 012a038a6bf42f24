package dev.sluice.bulkload.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Objects;

/**
 * What must hold before a load is published, beyond being staged. Every component is omitted from the JSON at its default.
 *
 * @param minSizePercent the minimum size of the set, as a percentage of the app's current size; 0 for no size guard
 * @param hold whether the staged load waits for an operator's approval
 */
public record PublishConditions(
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int minSizePercent,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean hold,

        @JsonProperty("keepFromMs") @JsonInclude(value = JsonInclude.Include.CUSTOM, valueFilter = KeepFrom.class)
        KeepFrom keepFrom) {
    /** A load without conditions. */
    public static final PublishConditions NONE = new PublishConditions(0, false);

    public PublishConditions {
        keepFrom = Objects.requireNonNullElse(keepFrom, KeepFrom.UNSPECIFIED);
    }

    /** Creates conditions that keep no writes. */
    public PublishConditions(int minSizePercent, boolean hold) {
        this(minSizePercent, hold, KeepFrom.UNSPECIFIED);
    }
}
