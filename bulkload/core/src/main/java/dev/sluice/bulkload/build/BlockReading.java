package dev.sluice.bulkload.build;

import java.util.concurrent.ExecutorService;

/**
 * The parameters for reading rows in blocks.
 *
 * @param workers the pool that parses slices of a file ahead of the consumer
 * @param threads number of worker threads
 * @param sliceBytes size of the slice that one worker parses
 * @param rowBytesMax maximum row size
 * @param nowWallMs current wall-clock time, from which TTLs are converted to expiry times
 */
public record BlockReading(
        ExecutorService workers,
        int threads,
        int sliceBytes,
        int partitionCount,
        int rowBytesMax,
        long nowWallMs,
        PageMemory pageMemory,
        ReadAhead ahead) {}
