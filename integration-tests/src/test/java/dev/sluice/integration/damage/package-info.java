/** Tests recovery from corrupt server files. Start with {@link dev.sluice.integration.damage.ReplicaDamageTest}. */
@NullMarked
package dev.sluice.integration.damage;

import org.jspecify.annotations.NullMarked;
