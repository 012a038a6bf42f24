/** Compares client operations with engine and socket baselines. Start with {@link dev.sluice.benchmarks.data.DataBenchmark}. */
@NullMarked
package dev.sluice.benchmarks.data;

import org.jspecify.annotations.NullMarked;
