package dev.sluice.integration.meta;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;

/** Writes rows sequentially in the background until closed, and records which were acknowledged. */
public final class Writer implements AutoCloseable {
    private final Table table;
    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
    private final List<String> failures = new ArrayList<>();
    private final Thread thread;
    private volatile boolean closed;

    public Writer(Table table) {
        this.table = table;
        this.thread = new Thread(this::run, "writer");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        for (int row = 0; !closed; row++) {
            try {
                table.put(key(row), new byte[0], value(row)).join();
                acknowledged.add(row);
            } catch (CompletionException e) {
                synchronized (failures) {
                    failures.add(String.valueOf(e.getCause()));
                }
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
        closed = true;
        thread.join(60_000);
        assertThat(thread.isAlive()).isFalse();
    }
}
