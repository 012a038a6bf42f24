package dev.sluice.replica.engine;

import dev.sluice.replica.history.HistoryStore;

/**
 * The parts of a {@link RocksEngine} that use its database. They are reachable only through a pin, which keeps the database open. A new
 * part that holds the database belongs here, not in a field of {@link EngineCore}.
 */
record OpenEngine(
        RocksDatabase database,
        HistoryStore history,
        Ingestion ingestion,
        LevelCompaction compaction,
        SpaceAmplificationSurvey waste,
        FileVerifier verifier) {}
