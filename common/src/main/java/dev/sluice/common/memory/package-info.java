/** Memory budgets that bound what concurrent requests and reads may hold. Internal. */
@NullMarked
package dev.sluice.common.memory;

import org.jspecify.annotations.NullMarked;
