/** Tests of the Redis gateway. */
@NullMarked
package dev.sluice.integration.redis;

import org.jspecify.annotations.NullMarked;
