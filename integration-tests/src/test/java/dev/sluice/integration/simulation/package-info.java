/**
 * Deterministic simulation of a cluster in one thread and in virtual time: real servers on a simulated network, disks, clocks and
 * processes. Start with {@link dev.sluice.integration.simulation.Simulation}.
 */
@NullMarked
package dev.sluice.integration.simulation;

import org.jspecify.annotations.NullMarked;
