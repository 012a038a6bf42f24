package dev.sluice.integration.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.simulation.FaultyEngineFactory.BugKind;
import dev.sluice.integration.simulation.FaultyEngineFactory.BugTracker;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.testing.Effort;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that an engine bug affecting one key is detected at the exact decree where it occurs. */
@ExtendWith(QuietServers.class)
@Tag("long")
@Tag("soak")
@Tag("extended")
final class BrokenEngineTest {
    private static final int SEEDS_MAX = 200;
    private static final int SLIPS = Effort.count(1, 3);
    private static final long FAULTY_MS = 6_000;

    @ParameterizedTest
    @EnumSource(BugKind.class)
    void engineBugIsDetectedAtItsDecree(BugKind slip) {
        int found = 0;
        for (int seed = 0; seed < SEEDS_MAX && found < SLIPS; seed++) {
            BugTracker slips = new BugTracker(slip);
            String failure = failureOf(seed, slips);
            if (slips.decree() > 0) {
                assertThat(failure)
                        .as("seed %d", seed)
                        .contains(" at decree " + slips.decree() + ": key ")
                        .contains("a naive replay gives");
                found++;
            } else {
                assertThat(failure).as("seed %d, where nothing slips", seed).isEmpty();
            }
        }
        assertThat(found).as("slips within %d seeds", SEEDS_MAX).isEqualTo(SLIPS);
    }

    /** Runs a seed and returns its failure, or an empty string. */
    private static String failureOf(int seed, BugTracker slips) {
        try {
            new Simulation(seed, new BugInjection() {
                        @Override
                        public EngineFactory enginesOf(SimulatedNode node, EngineFactory engines) {
                            return new FaultyEngineFactory(engines, slips);
                        }

                        // Some elections wait for the probes.
                        @Override
                        public boolean runsHealthMonitor() {
                            return true;
                        }
                    })
                    .run(FAULTY_MS);
            return "";
        } catch (AssertionError e) {
            return e.toString();
        }
    }
}
