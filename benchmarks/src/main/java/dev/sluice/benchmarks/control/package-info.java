/**
 * Measures a load's cost on the meta leader, using the real meta server and node streams with simulated replicas in virtual time. Start
 * with {@link dev.sluice.benchmarks.control.ControlPlaneBenchmark}.
 */
@NullMarked
package dev.sluice.benchmarks.control;

import org.jspecify.annotations.NullMarked;
