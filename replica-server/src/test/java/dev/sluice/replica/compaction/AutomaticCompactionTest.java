package dev.sluice.replica.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.engine.EngineCompaction;
import dev.sluice.replica.throttle.BusyProcessors;
import dev.sluice.replica.throttle.CpuBudget;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutomaticCompactionTest {
    private static final int REPLICAS = 100;
    private static final long HOUR_MS = 3_600_000;

    private int searches;

    @ParameterizedTest
    @CsvSource({"500, 0.1, 0.1", "500, 1, 1", "1, 0.1, 0.01"})
    void searchesForWasteStayWithinTheCpuBudget(long searchMs, double limit, double usedCpus) {
        EngineCompaction engine = (EngineCompaction) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {EngineCompaction.class}, (proxy, method, arguments) -> {
                    searches++;
                    return Optional.empty();
                });
        VirtualTime time = new VirtualTime();
        BusyProcessors processors = new BusyProcessors();
        processors.msPerSlice = searchMs;
        CpuBudget budget = processors.budget(time, limit);
        CompactionSlots slots = new CompactionSlots(time::execute, 1);
        List<AutomaticCompaction> replicas = IntStream.range(0, REPLICAS)
                .mapToObj(index ->
                        new AutomaticCompaction(new Gpid(1, index), time, time::execute, budget, slots, bytes -> {}))
                .toList();

        for (long ms = 0; ms < HOUR_MS; ms += 1_000) {
            replicas.forEach(replica -> replica.onTick(engine));
            time.advance(1_000);
        }

        assertThat((double) searches * searchMs / HOUR_MS).isCloseTo(usedCpus, withinPercentage(15));
    }
}
