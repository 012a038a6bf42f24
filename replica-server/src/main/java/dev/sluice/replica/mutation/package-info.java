/**
 * The unit of replication and its encoding. Mutations carry results, never operations. Read {@link dev.sluice.replica.mutation.Mutation}
 * first.
 */
@NullMarked
package dev.sluice.replica.mutation;

import org.jspecify.annotations.NullMarked;
