package dev.sluice.meta.node;

import dev.sluice.common.Gpid;
import dev.sluice.meta.state.MetaState;
import dev.sluice.wire.internal.LoadDirective;
import java.util.Optional;

/** Derives a partition's load directive from the meta state. */
@FunctionalInterface
public interface LoadDirectives {
    /** Never returns a directive. */
    LoadDirectives NONE = (state, gpid) -> Optional.empty();

    Optional<LoadDirective> findDirective(MetaState state, Gpid gpid);
}
