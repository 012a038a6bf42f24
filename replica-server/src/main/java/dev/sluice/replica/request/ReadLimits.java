package dev.sluice.replica.request;

import dev.sluice.common.config.Config;
import dev.sluice.common.config.Option;
import dev.sluice.common.config.Options;

/**
 * The limits of a single read, unless the app's envs override them.
 *
 * @param multiGetRecordsMax maximum rows that a multi_get examines
 * @param multiGetBytesMax maximum bytes of sort keys and values that it returns, exceeded by at most one row
 * @param scanRecordsMax maximum rows that a scan batch examines
 * @param iterationMs time limit of a range read; 0 for none
 * @param slowQueryMs reads that take longer are logged; 0 disables this
 */
public record ReadLimits(
        int multiGetRecordsMax, long multiGetBytesMax, int scanRecordsMax, long iterationMs, long slowQueryMs) {
    public static final Option<Integer> MULTI_GET_RECORDS_MAX = Options.integer(
                    "pegasus.server", "rocksdb_multi_get_max_iteration_count")
            .defaultValue(3_000)
            .range(1, 1_000_000)
            .doc("Maximum number of rows that one multi_get examines. If there are more, the result"
                    + " is marked incomplete.");

    public static final Option<Long> MULTI_GET_BYTES_MAX = Options.bytes(
                    "pegasus.server", "rocksdb_multi_get_max_iteration_size")
            .defaultValue(30L << 20)
            .range(1L << 10, 32L << 20)
            .doc("Maximum total size of the sort keys and values that one multi_get returns.");

    public static final Option<Integer> SCAN_RECORDS_MAX = Options.integer(
                    "pegasus.server", "rocksdb_max_iteration_count")
            .defaultValue(1_000)
            .range(1, 100_000)
            .doc("Maximum number of live rows that one batch of a scan examines.");

    public static final Option<Long> ITERATION_MS = Options.milliseconds(
                    "pegasus.server", "rocksdb_iteration_threshold_time_ms")
            .defaultValue(30_000L)
            .range(0L, 600_000L)
            .doc("Time limit for a range read; 0 means no limit. The app env"
                    + " replica.rocksdb_iteration_threshold_time_ms overrides this option.");

    public static final Option<Long> SLOW_QUERY_NS = Options.longInteger(
                    "pegasus.server", "rocksdb_slow_query_threshold_ns")
            .defaultValue(100_000_000L)
            .range(0L, 1L << 50)
            .doc("Reads that take longer than this are logged; 0 disables the log. The app env"
                    + " replica.slow_query_threshold overrides this option.");

    public static ReadLimits of(Config config) {
        return new ReadLimits(
                config.get(MULTI_GET_RECORDS_MAX),
                config.get(MULTI_GET_BYTES_MAX),
                config.get(SCAN_RECORDS_MAX),
                config.get(ITERATION_MS),
                (config.get(SLOW_QUERY_NS) + 999_999) / 1_000_000);
    }

    long iterationMs(AppRules rules) {
        return rules.iterationMs() >= 0 ? rules.iterationMs() : iterationMs;
    }

    long slowQueryMs(AppRules rules) {
        return rules.slowQueryMs() >= 0 ? rules.slowQueryMs() : slowQueryMs;
    }
}
