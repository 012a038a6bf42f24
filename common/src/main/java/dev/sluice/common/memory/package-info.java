/** Memory budgets that bound what concurrent requests and reads may hold. See {@link dev.sluice.common.memory.MemoryBudget}. */
@NullMarked
package dev.sluice.common.memory;

import org.jspecify.annotations.NullMarked;
