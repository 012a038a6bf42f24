/** Runs the benchmarks behind the README's figures. */
@NullMarked
package dev.sluice.benchmarks.readme;

import org.jspecify.annotations.NullMarked;
