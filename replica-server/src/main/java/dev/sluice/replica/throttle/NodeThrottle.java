package dev.sluice.replica.throttle;

import dev.sluice.bulkload.throttle.ThrottleController;
import dev.sluice.bulkload.throttle.ThrottleController.Sample;
import dev.sluice.bulkload.throttle.ThrottleSettings;
import dev.sluice.bulkload.throttle.ThrottleState;
import dev.sluice.bulkload.transfer.TransferThrottle;
import dev.sluice.common.command.RemoteCommands;
import dev.sluice.common.config.Config;
import dev.sluice.common.metrics.LatencyMeter;
import dev.sluice.common.metrics.Metrics;
import dev.sluice.common.time.Clock;
import dev.sluice.common.time.EventLoop;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds a node's {@link ThrottleController} with measurements, and applies its limits to the transfers and the {@link CpuBudget}.
 *
 * <p>Thread-safe. Until {@link #start}, only the configured limit applies.
 */
public final class NodeThrottle {
    private static final Logger LOG = LoggerFactory.getLogger(NodeThrottle.class);

    /** A low estimate of what one CPU downloads and verifies in a second. */
    private static final double BYTES_PER_CPU_SECOND = 16 << 20;

    /** Twice the floor of the CPU budget. Threads of low priority get little more than the time that others leave. */
    private static final double SPARE_PART_MIN = 0.2;

    /** Such a wait shows a saturation also if the process may use only some of the machine's CPUs. */
    private static final long SATURATED_WAIT_MICROS = 1_000;

    /** One second. The bursts of a JIT compiler or a flush are shorter, and are when clients need their priority most. */
    private static final int SATURATED_TICKS_MIN = 5;

    private final Config config;
    private final Clock clock;
    private final Processors processors;
    private final CpuBudget cpu;
    private final TransferThrottle budget;
    private final Recorder reads = new Recorder(ThrottleController.READ_MICROS_MAX, ThrottleController.READ_DIGITS);
    private final AtomicLong cuts = new AtomicLong();

    // Guarded by this.
    private final ThrottleController controller;
    private @Nullable Histogram spare;
    private long bytesSeen;
    private long cpuNanosSeen;
    private long requestsSeen;
    private int saturatedTicks;
    private boolean yields;

    private volatile long networkWaitMicros;

    private volatile ThrottleState state;

    /** Creates a throttle configured by {@link ThrottleOptions}. Option changes take effect immediately. */
    public NodeThrottle(Config config, Clock clock) {
        this(config, clock, Processors.SIMULATED);
    }

    public NodeThrottle(Config config, Clock clock, Processors processors) {
        this.processors = processors;
        this.cpu = new CpuBudget(processors, clock);
        this.config = config;
        this.clock = clock;
        this.controller = new ThrottleController(settings(), processors.count(), clock.nowMs());
        this.state = controller.state();
        this.budget = new TransferThrottle(state.bytesPerSecond(), clock);
        config.onChange(ThrottleOptions.BYTES_PER_SECOND_MAX, value -> configure());
        config.onChange(ThrottleOptions.ADAPTIVE, value -> configure());
        config.onChange(ThrottleOptions.FLOOR, value -> configure());
        config.onChange(ThrottleOptions.SLOW_PERCENT, value -> configure());
        config.onChange(ThrottleOptions.QUIET_MICROS, value -> configure());
    }

    /** The budget from which every transfer must acquire its bytes in advance. */
    public TransferThrottle budget() {
        return budget;
    }

    public CpuBudget cpu() {
        return cpu;
    }

    /** Whether an operator has raised the minimum transfer rate. Downloads then do not wait for the CPU budget. */
    public boolean hasRaisedFloor() {
        return config.get(ThrottleOptions.FLOOR) > ThrottleOptions.DEFAULT_FLOOR;
    }

    /** How many CPUs publishes may use now. */
    public int processorsMax() {
        return state.readP99Micros() > 0 && config.get(ThrottleOptions.ADAPTIVE)
                ? controller.cpusMax()
                : Integer.MAX_VALUE;
    }

    /** The lock-free recorder for the latency of foreground client reads. */
    public LatencyMeter reads() {
        return (amount, unit) ->
                reads.recordValue(Math.min(ThrottleController.READ_MICROS_MAX, Math.max(0, unit.toMicros(amount))));
    }

    /** The current limit and its reason. */
    public ThrottleState state() {
        return state;
    }

    /** Starts adjusting the limits periodically, until the loop is closed. {@code requests} counts the clients' reads and writes. */
    public void start(EventLoop loop, LongSupplier requests) {
        loop.schedule(ThrottleController.TICK_MS, () -> {
            onTick(requests.getAsLong());
            start(loop, requests);
        });
    }

    private synchronized void onTick(long requests) {
        long bytes = budget.passedBytes();
        long cpuNanos = cpu.totalNanos();
        spare = reads.getIntervalHistogram(spare);
        // Saves an idle server the reading of its scheduler statistics.
        boolean hasClients = cpu.limit() > 0 || requests > requestsSeen;
        networkWaitMicros = hasClients ? processors.networkWaitMicros() : 0;
        long usedNanos = cpuNanos - cpuNanosSeen + cpu.takeExemptNanos();
        double usedPart = (double) usedNanos / 1e6 / ThrottleController.TICK_MS / processors.count();
        boolean isSaturated = hasClients
                && (processors.idlePart() + usedPart < SPARE_PART_MIN || networkWaitMicros >= SATURATED_WAIT_MICROS);
        saturatedTicks = Math.max(0, Math.min(saturatedTicks + (isSaturated ? 1 : -1), 2 * SATURATED_TICKS_MIN));
        setYields(hasClients && saturatedTicks < SATURATED_TICKS_MIN);
        Sample sample = new Sample(
                spare,
                Math.max(0, requests - requestsSeen), // the total falls when a replica closes
                networkWaitMicros,
                bytes - bytesSeen,
                cpuNanos - cpuNanosSeen,
                Stream.of(CpuBudget.Work.values()).anyMatch(cpu::isThrottled));
        applyState(controller.onTick(clock.nowMs(), sample));
        cpu.setLimit(controller.cpus());
        requestsSeen = requests;
        bytesSeen = bytes;
        cpuNanosSeen = cpuNanos;
    }

    /** A low priority spares clients the wait for a slice's end, but on a saturated machine it would withhold the budget's floor. */
    private void setYields(boolean wanted) {
        if (wanted != yields) {
            yields = wanted;
            processors.setBackgroundYields(wanted);
        }
    }

    private synchronized void configure() {
        applyState(controller.set(settings()));
    }

    private void applyState(ThrottleState next) {
        ThrottleState before = state;
        state = next;
        if (next.bytesPerSecond() != before.bytesPerSecond()) {
            budget.setBytesPerSecondMax(next.bytesPerSecond());
        }
        boolean cut = next.isThrottling()
                && (before.bytesPerSecond() == 0 || next.bytesPerSecond() < before.bytesPerSecond());
        if (cut) {
            cuts.incrementAndGet();
        }
        if (next.isThrottling() != before.isThrottling()) {
            LOG.info("Transfer throttle: {}", next.bytesPerSecond() == 0 ? "limit removed" : next.hint());
        }
    }

    private ThrottleSettings settings() {
        return new ThrottleSettings(
                config.get(ThrottleOptions.BYTES_PER_SECOND_MAX),
                config.get(ThrottleOptions.ADAPTIVE),
                config.get(ThrottleOptions.FLOOR),
                config.get(ThrottleOptions.SLOW_PERCENT),
                config.get(ThrottleOptions.QUIET_MICROS),
                hasRaisedFloor()
                        ? config.get(ThrottleOptions.FLOOR) / BYTES_PER_CPU_SECOND / CpuBudget.Work.LOAD.guaranteedPart
                        : 0);
    }

    /** Registers the commands that show the throttle's state, and that read and set its options at run time. */
    public void registerCommands(RemoteCommands commands) {
        commands.registerNumber(ThrottleOptions.BYTES_PER_SECOND_COMMAND, config, ThrottleOptions.BYTES_PER_SECOND_MAX);
        commands.registerBoolean(ThrottleOptions.ADAPTIVE_COMMAND, config, ThrottleOptions.ADAPTIVE);
        commands.registerNumber(ThrottleOptions.FLOOR_COMMAND, config, ThrottleOptions.FLOOR);
        commands.registerNumber(ThrottleOptions.SLOW_PERCENT_COMMAND, config, ThrottleOptions.SLOW_PERCENT);
        commands.registerNumber(ThrottleOptions.QUIET_MICROS_COMMAND, config, ThrottleOptions.QUIET_MICROS);
        commands.register(
                ThrottleOptions.QUERY_COMMAND,
                "- show this node's current transfer rate limit and its reason; 0 bytes per second means no limit",
                arguments -> RemoteCommands.answer(fields(state)));
    }

    private Map<String, Object> fields(ThrottleState now) {
        Map<String, Object> fields = new TreeMap<>();
        fields.put("bytes_per_second_max", now.bytesPerSecond());
        fields.put("reason", now.reason().description());
        fields.put("bytes_per_second", now.transferBytesPerSecond());
        fields.put("read_p99_us", now.readP99Micros());
        fields.put("reads", now.reads());
        fields.put("quiet_read_p99_us", now.quietP99Micros());
        fields.put("quiet_read_p99_is_measured", now.quietMeasured());
        fields.put("slow_read_p99_us", now.slowP99Micros());
        fields.put("background_cpus_max", Math.round(cpu.limit() * 100) / 100.0);
        fields.put("network_cpu_wait_us", networkWaitMicros);
        return fields;
    }

    public void registerMetrics(Metrics metrics) {
        metrics.gauge(
                "background_cpus_max",
                "CPUs that loads, app checkpoints, scans and scrubs may use now; 0 means no limit.",
                cpu::limit);
        metrics.counter(
                "background_cpu_ms",
                "CPU time of loads, app checkpoints, scans and scrubs, in milliseconds.",
                () -> cpu.totalNanos() / 1e6);
        metrics.gauge(
                "bulk_load_bytes_per_second_max",
                "Configured transfer rate limit of this node, in bytes per second; 0 means no limit.",
                () -> config.get(ThrottleOptions.BYTES_PER_SECOND_MAX));
        metrics.gauge(
                "transfer_throttle_bytes_per_second_max",
                "Current transfer rate limit of this node, in bytes per second; 0 means no limit.",
                () -> state.bytesPerSecond());
        metrics.gauge(
                "transfer_throttle_gives_way",
                "1 while transfers are throttled to protect read latency.",
                () -> state.isThrottling() ? 1 : 0);
        metrics.gauge(
                "transfer_throttle_read_p99_us",
                "p99 latency of client reads in the last second, in microseconds; 0 if there were too few reads.",
                () -> state.readP99Micros());
        metrics.gauge(
                "transfer_throttle_quiet_read_p99_us",
                "Baseline p99 latency of client reads while no transfers run, in microseconds.",
                () -> state.quietP99Micros());
        metrics.counter(
                "transfer_throttle_cuts",
                "Number of times the transfer rate limit was lowered to protect read latency.",
                cuts::get);
        metrics.counter(
                "transfer_bytes",
                "Bytes transferred to this node by loads and learners, plus bytes read by scrubs.",
                budget::passedBytes);
    }
}
