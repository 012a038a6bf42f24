package dev.sluice.replica.compaction;

import dev.sluice.replica.engine.EngineCompaction;

/**
 * A compaction that is due.
 *
 * @param isPeriodic triggered by a time of day rather than by {@code manual_compact.once.trigger_time}
 * @param targetLevel as for {@link EngineCompaction#compact}
 * @param rewritesLast as for {@link EngineCompaction#compact}
 * @param concurrentMax it starts only while fewer compactions run on the node, across all apps
 */
record CompactionOrder(boolean isPeriodic, int targetLevel, boolean rewritesLast, int concurrentMax) {}
