package dev.sluice.benchmarks.serving;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/** The measurements of one store with one layout. */
final class Figures {
    private final double loadSeconds;
    private final Map<Scenario, Reads> reads = new LinkedHashMap<>();
    private long storedBytes;

    /** The reads of one scenario. */
    static final class Reads {
        private final Histogram nanos = new Histogram(3);
        private long serverCpuNanos;

        void add(long latencyNanos) {
            nanos.recordValue(latencyNanos);
        }

        void addServerCpu(long cpuNanos) {
            serverCpuNanos += cpuNanos;
        }

        long count() {
            return nanos.getTotalCount();
        }

        double ms(int percentile) {
            return nanos.getValueAtPercentile(percentile) / 1e6;
        }

        double serverCpuMs() {
            return serverCpuNanos / 1e6 / count();
        }
    }

    Figures(double loadSeconds) {
        this.loadSeconds = loadSeconds;
    }

    double loadSeconds() {
        return loadSeconds;
    }

    long storedBytes() {
        return storedBytes;
    }

    void setStoredBytes(long bytes) {
        storedBytes = bytes;
    }

    Reads of(Scenario scenario) {
        return reads.computeIfAbsent(scenario, key -> new Reads());
    }

    Optional<Reads> find(Scenario scenario) {
        return Optional.ofNullable(reads.get(scenario));
    }
}
