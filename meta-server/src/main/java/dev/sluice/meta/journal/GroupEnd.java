package dev.sluice.meta.journal;

import dev.sluice.common.HostPort;
import java.util.List;

/**
 * Why a member must not run any more: its cluster has another meta group.
 *
 * @param others the members of that group
 * @param isRival true if an operator has to choose between the groups; false if that group has replaced this member's
 */
public record GroupEnd(List<HostPort> others, boolean isRival) {}
