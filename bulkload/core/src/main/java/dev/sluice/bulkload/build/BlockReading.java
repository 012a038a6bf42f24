package dev.sluice.bulkload.build;

import java.util.concurrent.ExecutorService;

/**
 * What rows are read for that come in blocks.
 *
 * @param workers read slices of a file ahead
 * @param threads of the workers
 * @param sliceBytes of text that one of them reads at once
 * @param rowBytesMax largest row
 * @param nowWallMs now, for the expiry of rows with a time to live
 */
public record BlockReading(
        ExecutorService workers, int threads, int sliceBytes, int partitionCount, int rowBytesMax, long nowWallMs) {}
