package dev.sluice.common;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.testing.Effort;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeTry;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;

/** The seed hook in {@code test-support} applies to a property test that does not declare it. */
final class SeededPropertiesTest {
    private static final int TRIES = 5;

    private int tries;

    @BeforeTry
    void countTry() {
        tries++;
    }

    @Property(tries = TRIES)
    @PerProperty(SeedCheck.class)
    void aPropertyHasTheSeedAndTheTriesOfTheRun(@ForAll long unused) {}

    @AfterProperty
    void checkTries() {
        assertThat(tries).isEqualTo(Effort.count(TRIES, TRIES) * Integer.getInteger("sluice.tries.factor", 1));
    }

    private static final class SeedCheck implements PerProperty.Lifecycle {
        @Override
        public void after(PropertyExecutionResult result) {
            long seed = Long.getLong("sluice.seed", Long.getLong("sluice.seeds.first", 0));
            assertThat(result.seed()).contains(Long.toString(seed));
        }
    }
}
