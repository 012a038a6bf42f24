package dev.sluice.client;

import java.util.Optional;

/**
 * The result of a conditional write.
 *
 * @param passed whether the check passed and the write was applied
 * @param value the checked row's value before the write; empty if it was not requested or the row did not exist
 */
public record CheckResult(boolean passed, Optional<byte[]> value) {}
