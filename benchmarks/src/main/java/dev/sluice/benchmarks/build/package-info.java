/** Compares file set builds with a plain sort-and-write baseline. Start with {@link dev.sluice.benchmarks.build.BuildBenchmark}. */
@NullMarked
package dev.sluice.benchmarks.build;

import org.jspecify.annotations.NullMarked;
