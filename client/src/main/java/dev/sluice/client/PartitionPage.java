package dev.sluice.client;

import java.util.List;

/**
 * The result of {@link Table#partitionPage}.
 *
 * @param partitionCount the partition count of the app that was read
 * @param rows empty at the end of the partition, and if the app has no such partition
 */
public record PartitionPage(int partitionCount, List<Row> rows) {}
