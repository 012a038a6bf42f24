/** Encodes and decodes the frames of the Pegasus protocol. */
@NullMarked
package dev.sluice.common.rpc.codec;

import org.jspecify.annotations.NullMarked;
