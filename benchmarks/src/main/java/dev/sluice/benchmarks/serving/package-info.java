/** The benchmark of batch reads, which compares Sluice with Valkey and Kvrocks. */
@NullMarked
package dev.sluice.benchmarks.serving;

import org.jspecify.annotations.NullMarked;
