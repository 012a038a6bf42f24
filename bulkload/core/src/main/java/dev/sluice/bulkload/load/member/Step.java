package dev.sluice.bulkload.load.member;

import java.util.List;

/** A state transition: the next state and the effects to perform in order. */
public record Step(MemberState next, List<Effect> effects) {
    public Step {
        effects = List.copyOf(effects);
    }

    static Step to(MemberState next, Effect... effects) {
        return new Step(next, List.of(effects));
    }
}
