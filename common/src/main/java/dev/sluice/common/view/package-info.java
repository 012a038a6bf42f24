/** Formats apps and nodes as tables for the shell and HTTP, without I/O. Start with {@link dev.sluice.common.view.TextTable}. */
@NullMarked
package dev.sluice.common.view;

import org.jspecify.annotations.NullMarked;
