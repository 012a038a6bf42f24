package dev.sluice.testing;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Gives every jqwik property a fixed seed, so that two runs of one commit test the same samples. The parent POM compiles this
 * hook into the tests of every module, and jqwik finds it as a service.
 *
 * <p>The seed is {@code sluice.seed}, else {@code sluice.seeds.first}, else 0. A seed in the annotation takes precedence.
 * {@code sluice.tries.factor} multiplies the tries of every property, and a quick run has fewer: see {@link Effort}.
 */
public final class SeededProperties implements AroundPropertyHook {
    private static final int JQWIK_DEFAULT_TRIES = 1_000;

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PropertyAttributes attributes = context.attributes();
        if (attributes.seed().isEmpty()) {
            attributes.setSeed(Long.toString(Long.getLong("sluice.seed", Long.getLong("sluice.seeds.first", 0))));
        }
        int tries = attributes.tries().orElse(JQWIK_DEFAULT_TRIES);
        // An @Example is a property with one try.
        if (tries > 1) {
            attributes.setTries(Math.multiplyExact(Effort.count(tries, tries), Integer.getInteger("sluice.tries.factor", 1)));
        }
        return property.execute();
    }
}
