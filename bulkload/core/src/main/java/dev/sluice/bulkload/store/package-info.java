/**
 * Access to local and remote block stores, and to the file sets in them. Start with {@link BlockStore}.
 *
 * <p>Store clients are effectively stateless. Any call may fail, and the failure says whether a retry can help. Store types with heavy
 * dependencies are discovered as {@link BlockStoreType} services.
 */
@NullMarked
package dev.sluice.bulkload.store;

import org.jspecify.annotations.NullMarked;
