package dev.sluice.common.metrics;

import dev.sluice.common.rpc.RpcMeter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Statistic;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * The meters of one server. Names are Pegasus' where it has the meter: words with underscores. Safe for use by several threads;
 * counting takes no lock.
 */
public final class Metrics implements AutoCloseable {
    /** What Prometheus calls the format of {@link #scrape}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    /** Bounds of the buckets of latencies. Few, since each is a series for every task code that was called. */
    private static final Duration[] LATENCY_BOUNDS = {
        Duration.ofNanos(100_000),
        Duration.ofNanos(500_000),
        Duration.ofMillis(1),
        Duration.ofMillis(2),
        Duration.ofMillis(5),
        Duration.ofMillis(10),
        Duration.ofMillis(50),
        Duration.ofMillis(200),
        Duration.ofSeconds(1),
        Duration.ofSeconds(5),
    };

    private static final String SERVER = "server";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    /** The registry itself holds what it asks for counts only weakly. */
    private final Queue<DoubleSupplier> retained = new ConcurrentLinkedQueue<>();

    private final Queue<EntitySource> sources = new ConcurrentLinkedQueue<>();

    private final Queue<Runnable> refreshes = new ConcurrentLinkedQueue<>();

    /**
     * One number, as it is now.
     *
     * @param name without suffixes of Prometheus
     * @param labels by name
     */
    public record Value(String name, Map<String, String> labels, double value) {}

    /** A server without meters of its own yet, but with those of the process. */
    public Metrics() {
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
    }

    /**
     * A number that only grows, from 0 at the start of the server.
     *
     * @param labels names and values in turn
     */
    public LongAdder counter(String name, String doc, String... labels) {
        LongAdder count = new LongAdder();
        counter(name, doc, count::sum, labels);
        return count;
    }

    /** A number that only grows, and that somebody else counts. Asked when somebody looks; must not block. */
    public void counter(String name, String doc, DoubleSupplier count, String... labels) {
        retained.add(count);
        FunctionCounter.builder(name, count, DoubleSupplier::getAsDouble)
                .description(doc)
                .tags(labels)
                .register(registry);
    }

    /** A number that goes up and down. Asked when somebody looks; must not block. */
    public void gauge(String name, String doc, DoubleSupplier value, String... labels) {
        Gauge.builder(name, value, DoubleSupplier::getAsDouble)
                .description(doc)
                .tags(labels)
                .strongReference(true)
                .register(registry);
    }

    /**
     * Gauges for things that come and go, such as apps or servers. Only the series that the supplier returns at the time of a scrape
     * exist. The supplier must not block.
     *
     * @param series the value of each series by its labels
     */
    public void gauges(String name, String doc, Supplier<Map<Map<String, String>, Double>> series) {
        MultiGauge gauges = MultiGauge.builder(name).description(doc).register(registry);
        refreshes.add(() -> {
            List<MultiGauge.Row<?>> rows = new ArrayList<>();
            series.get().forEach((labels, value) -> {
                List<Tag> tags = new ArrayList<>();
                labels.forEach((label, text) -> tags.add(Tag.of(label, text)));
                rows.add(MultiGauge.Row.of(Tags.of(tags), () -> value));
            });
            gauges.register(rows, true);
        });
    }

    /** How long something takes, with the counts of a few buckets. */
    public LatencyMeter latency(String name, String doc, String... labels) {
        Timer timer = Timer.builder(name)
                .description(doc)
                .tags(labels)
                .serviceLevelObjectives(LATENCY_BOUNDS)
                .register(registry);
        return timer::record;
    }

    /** The meter of a task code, for a server's table of handlers. */
    public RpcMeter ofTaskCode(String taskCode) {
        return new RpcMetrics(this, taskCode);
    }

    /** All meters, as Prometheus reads them. */
    public synchronized String scrape() {
        refreshes.forEach(Runnable::run);
        return registry.scrape();
    }

    /** All numbers: of a latency its count, total and maximum in seconds. */
    public synchronized List<Value> values() {
        refreshes.forEach(Runnable::run);
        List<Value> values = new ArrayList<>();
        for (Meter meter : registry.getMeters()) {
            Map<String, String> labels = new TreeMap<>();
            for (Tag tag : Tags.of(meter.getId().getTags())) {
                labels.put(tag.getKey(), tag.getValue());
            }
            for (Measurement measurement : meter.measure()) {
                values.add(new Value(
                        meter.getId().getName() + suffix(measurement.getStatistic()), labels, measurement.getValue()));
            }
        }
        return values;
    }

    /** Has it asked for what the meters of the server do not say: its replicas and disks. */
    public void describeWith(EntitySource source) {
        sources.add(source);
    }

    /** The server itself, with those of its meters that have no labels, and its parts. */
    public List<Entity> entities() {
        List<Entity.Figure> ofServer = new ArrayList<>();
        ofServer.add(new Entity.Figure(
                "resident_mem_usage_mb", ProcessMemory.residentMb(), false, "mega_bytes", "Memory of the process."));
        for (Meter meter : registry.getMeters()) {
            String name = meter.getId().getName();
            if (meter.getId().getTags().isEmpty() && !name.contains(".")) {
                for (Measurement measurement : meter.measure()) {
                    ofServer.add(new Entity.Figure(
                            name + suffix(measurement.getStatistic()),
                            measurement.getValue(),
                            measurement.getStatistic() == Statistic.COUNT,
                            "",
                            String.valueOf(meter.getId().getDescription())));
                }
            }
        }
        List<Entity> parts =
                sources.stream().flatMap(source -> source.entities().stream()).toList();
        parts.stream().filter(part -> part.type().equals(SERVER)).forEach(part -> ofServer.addAll(part.figures()));
        List<Entity> all = new ArrayList<>();
        all.add(new Entity(SERVER, SERVER, Map.of(), ofServer));
        parts.stream().filter(part -> !part.type().equals(SERVER)).forEach(all::add);
        return all;
    }

    /** What the parts of the server say to Pegasus' older tools, by name. */
    public Map<String, Double> counters() {
        Map<String, Double> counters = new TreeMap<>();
        sources.forEach(source -> counters.putAll(source.counters()));
        return counters;
    }

    private static String suffix(Statistic statistic) {
        return switch (statistic) {
            case TOTAL_TIME -> "_seconds_total";
            case TOTAL -> "_total";
            case MAX -> "_max";
            default -> "";
        };
    }

    @Override
    public void close() {
        registry.close();
    }
}
