package dev.sluice.client;

import java.util.List;

/**
 * The rows of one hash key, in sort key order, or in request order if the request listed the sort keys.
 *
 * @param complete false if a limit of the request or the server truncated the result
 */
public record MultiGetResult(List<Cell> cells, boolean complete) {}
