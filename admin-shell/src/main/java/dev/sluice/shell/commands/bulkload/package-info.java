/** Shell commands for bulk loads. */
@NullMarked
package dev.sluice.shell.commands.bulkload;

import org.jspecify.annotations.NullMarked;
