package dev.sluice.replica.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.throttle.CpuBudget;
import dev.sluice.replica.throttle.Processors;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EntityFilterBuilderTest {
    @Test
    void scansWithoutACpuLimitDoNotFillThePoolThatAlsoFlushes() {
        VirtualTime time = new VirtualTime();
        // Its filter is always due, and its scan never ends.
        EngineMaintenance engine = (EngineMaintenance) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {EngineMaintenance.class},
                (proxy, method, arguments) -> true);
        List<Runnable> queued = new ArrayList<>();
        Semaphore slots = new Semaphore(2);
        CpuBudget unlimited = new CpuBudget(Processors.SIMULATED, time);
        List<EntityFilterBuilder> replicas = IntStream.range(0, 125)
                .mapToObj(index -> new EntityFilterBuilder(new Gpid(1, index), time, queued::add, slots, unlimited))
                .toList();

        // Only its first step tells a replica that it must scan.
        for (int expected : List.of(125, 2, 2)) {
            replicas.forEach(replica -> replica.onTick(engine));
            assertThat(queued).hasSize(expected);
            queued.forEach(Runnable::run);
            queued.clear();
            time.advance(100);
        }
    }
}
