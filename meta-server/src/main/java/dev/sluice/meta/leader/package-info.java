/**
 * Turns commands into journal records and applies committed records. Start with {@link dev.sluice.meta.leader.MetaLeader}.
 *
 * <p>The state has one owner and is updated on one event loop. Each command contains its own decision logic; the effects of records are
 * defined in {@link dev.sluice.meta.state}.
 */
@NullMarked
package dev.sluice.meta.leader;

import org.jspecify.annotations.NullMarked;
