/** Renders sizes, durations and progress. */
@NullMarked
package dev.sluice.shell.display;

import org.jspecify.annotations.NullMarked;
