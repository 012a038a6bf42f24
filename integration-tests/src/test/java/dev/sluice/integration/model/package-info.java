/** Model-based tests of seeded operation sequences. Start with {@link dev.sluice.integration.model.ModelTest}. */
@NullMarked
package dev.sluice.integration.model;

import org.jspecify.annotations.NullMarked;
