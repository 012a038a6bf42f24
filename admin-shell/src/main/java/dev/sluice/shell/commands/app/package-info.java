/** Shell commands for apps, their rows and their epochs. */
@NullMarked
package dev.sluice.shell.commands.app;

import org.jspecify.annotations.NullMarked;
