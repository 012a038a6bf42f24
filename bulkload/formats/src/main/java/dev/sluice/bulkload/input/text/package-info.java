/** Reads text inputs: compression, encoding, records, and slices for parallel parsing. */
@NullMarked
package dev.sluice.bulkload.input.text;

import org.jspecify.annotations.NullMarked;
