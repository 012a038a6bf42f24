/** Measures the CPU overhead of TLS. Start with {@link dev.sluice.benchmarks.tls.TlsBenchmark}. */
@NullMarked
package dev.sluice.benchmarks.tls;

import org.jspecify.annotations.NullMarked;
