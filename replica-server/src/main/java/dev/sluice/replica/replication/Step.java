package dev.sluice.replica.replication;

import java.util.ArrayList;
import java.util.List;

/**
 * The result of handling an event.
 *
 * @param next the next role
 * @param effects the effects to perform, in order
 * @param why the reason for a role or ballot change, for logging; empty if there is none
 */
public record Step(Role next, List<Effect> effects, String why) {
    public Step {
        effects = List.copyOf(effects);
    }

    static Step stay(Role role, Effect... effects) {
        return new Step(role, List.of(effects), "");
    }

    /** Combines this step with a following step taken by its next role. */
    Step then(Step further) {
        return new Step(further.next(), further.effects(), further.why().isEmpty() ? why : why + "; " + further.why())
                .after(effects);
    }

    /** Prepends effects to those of this step. */
    Step after(List<Effect> before) {
        List<Effect> all = new ArrayList<>(before);
        all.addAll(effects);
        return new Step(next, all, why);
    }
}
