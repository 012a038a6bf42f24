/** Parses JSON lines and JSON arrays. */
@NullMarked
package dev.sluice.bulkload.input.json;

import org.jspecify.annotations.NullMarked;
