/** An end-to-end demo that starts a cluster, bulk loads a file set and verifies it. Start with {@link dev.sluice.dist.demo.Demo}. */
@NullMarked
package dev.sluice.dist.demo;

import org.jspecify.annotations.NullMarked;
