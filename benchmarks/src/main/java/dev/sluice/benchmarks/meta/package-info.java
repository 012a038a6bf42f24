/** Measures the cost of meta images and the restart time. Start with {@link dev.sluice.benchmarks.meta.MetaBenchmark}. */
@NullMarked
package dev.sluice.benchmarks.meta;

import org.jspecify.annotations.NullMarked;
