/** Benchmarks that alternate the variants in one run and print medians. Start with {@link dev.sluice.benchmarks.Benchmarks}. */
@NullMarked
package dev.sluice.benchmarks;

import org.jspecify.annotations.NullMarked;
