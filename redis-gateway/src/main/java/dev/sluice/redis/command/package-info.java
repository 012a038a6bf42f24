/** The Redis commands, and the reads that each of them needs. */
@NullMarked
package dev.sluice.redis.command;

import org.jspecify.annotations.NullMarked;
