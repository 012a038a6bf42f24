package dev.sluice.replica.engine;

import java.nio.file.Path;

/**
 * A file of an engine that a scrub verifies.
 *
 * @param number unique in the engine, positive, and unchanged by a restart
 */
public record StoredFile(long number, Path path, long bytes) {}
