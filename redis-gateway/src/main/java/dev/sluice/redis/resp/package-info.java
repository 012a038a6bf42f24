/** The Redis serialization protocol, in versions 2 and 3. */
@NullMarked
package dev.sluice.redis.resp;

import org.jspecify.annotations.NullMarked;
