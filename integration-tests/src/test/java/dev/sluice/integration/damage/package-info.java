/** Damage to the files of real server processes. */
@NullMarked
package dev.sluice.integration.damage;

import org.jspecify.annotations.NullMarked;
