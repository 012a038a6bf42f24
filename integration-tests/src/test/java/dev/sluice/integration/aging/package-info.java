/** A cluster of real processes that is made months old by stepping its clocks. */
@NullMarked
package dev.sluice.integration.aging;

import org.jspecify.annotations.NullMarked;
