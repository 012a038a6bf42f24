package dev.sluice.integration.meta;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.Table;
import dev.sluice.testing.Effort;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Writes rows sequentially in the background until closed, and records which were acknowledged. */
public final class Writer implements AutoCloseable {
    /** A writer without pauses keeps a core busy for as long as its test waits. */
    private static final int PAUSE_MS = Effort.isSoak() ? 1 : 40;

    private final Table table;
    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
    private final List<String> failures = new ArrayList<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private int nextRow;

    public Writer(Table table) {
        this.table = table;
        var _ = thread.scheduleWithFixedDelay(this::write, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
    }

    private void write() {
        int row = nextRow++;
        try {
            table.put(key(row), new byte[0], value(row)).join();
            acknowledged.add(row);
        } catch (RuntimeException e) {
            synchronized (failures) {
                failures.add(e.toString());
            }
        }
    }

    public int count() {
        return acknowledged.size();
    }

    /** Stops writing and verifies every acknowledged row. */
    public void endAndReadBack() throws InterruptedException {
        close();
        synchronized (failures) {
            assertThat(failures).as("writes that the client gave up").isEmpty();
        }
        assertThat(acknowledged).isNotEmpty();
        for (int row : acknowledged) {
            assertThat(table.get(key(row), new byte[0]).join())
                    .as("row %s of %s", row, acknowledged.size())
                    .hasValueSatisfying(found -> assertThat(found).isEqualTo(value(row)));
        }
    }

    private static byte[] key(int row) {
        return ("row-" + row).getBytes(UTF_8);
    }

    private static byte[] value(int row) {
        return ("value-" + row).getBytes(UTF_8);
    }

    @Override
    public void close() throws InterruptedException {
        thread.shutdown();
        assertThat(thread.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }
}
