/**
 * Membership of the meta group: joining at startup, and changes by an operator.
 *
 * <p>Start with {@link dev.sluice.meta.members.GroupJoiner}, which runs when a meta server starts and asks the others whether a group exists.
 * {@code GroupDiscovery} interprets their replies. {@code MembershipChanges} is the leader's side. {@code GroupReplacementDetector} detects that a group was
 * replaced, and prevents its old members from electing a second leader.
 */
@NullMarked
package dev.sluice.meta.members;

import org.jspecify.annotations.NullMarked;
