/**
 * Benchmarks of large loads, checkpoints and scrubs, compared with baselines and run under fixed-rate client traffic. Start with {@link
 * dev.sluice.benchmarks.load.LoadBenchmark}.
 */
@NullMarked
package dev.sluice.benchmarks.load;

import org.jspecify.annotations.NullMarked;
