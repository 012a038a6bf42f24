package dev.sluice.benchmarks.load;

/**
 * The wall-clock and CPU time of a phase.
 *
 * @param cpuSeconds summed over all participating threads and processes
 */
record Cost(double seconds, double cpuSeconds) {}
