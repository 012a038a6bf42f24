/** Load generation and CPU and memory measurement for benchmarks. Start with {@link dev.sluice.benchmarks.measure.OpenLoop}. */
@NullMarked
package dev.sluice.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
