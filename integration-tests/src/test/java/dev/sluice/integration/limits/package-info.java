/** Sends maximum-size inputs to real servers. Start with {@link dev.sluice.integration.limits.LargestInputsTest}. */
@NullMarked
package dev.sluice.integration.limits;

import org.jspecify.annotations.NullMarked;
