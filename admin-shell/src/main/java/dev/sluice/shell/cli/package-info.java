/** Options, checks and exit codes that the shell shares with the other command-line tools. */
@NullMarked
package dev.sluice.shell.cli;

import org.jspecify.annotations.NullMarked;
