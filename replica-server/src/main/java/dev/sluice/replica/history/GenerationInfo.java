package dev.sluice.replica.history;

/**
 * Describes a generation: one version of the partition's rows.
 *
 * @param id the id of the {@code replace} load that created it; 0 for the initial generation
 * @param writes rows written by clients and loads since it became current; 0 if it is not current
 */
public record GenerationInfo(long id, boolean isCurrent, long writes) {}
