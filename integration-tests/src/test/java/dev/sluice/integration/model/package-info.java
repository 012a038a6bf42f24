/** Seeded sequences of operations on a cluster with the real engine, compared with plain maps. */
@NullMarked
package dev.sluice.integration.model;

import org.jspecify.annotations.NullMarked;
