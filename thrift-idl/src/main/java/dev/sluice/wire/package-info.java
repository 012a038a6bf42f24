/**
 * The protocol's base types, which are tagged as structs but serialized without field headers or a stop byte. Generated Thrift code cannot
 * do that, so they are written manually. Start with {@link dev.sluice.wire.BareType}.
 */
@NullMarked
package dev.sluice.wire;

import org.jspecify.annotations.NullMarked;
