/** Shell commands for app checkpoints, restores and their schedules. */
@NullMarked
package dev.sluice.shell.commands.checkpoint;

import org.jspecify.annotations.NullMarked;
