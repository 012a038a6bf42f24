/**
 * The admin shell, with the command names, flags and messages of the Pegasus shell. Start with {@link dev.sluice.shell.Shell}.
 *
 * <p>Commands only send requests through {@link dev.sluice.client.SluiceClient} and print the results. Commands that wait poll through
 * {@code Watch}, and {@code ProgressDisplay} renders all progress. Results go to standard output;
 * failures go to standard error and set the exit code.
 */
@NullMarked
package dev.sluice.shell;

import org.jspecify.annotations.NullMarked;
