/**
 * The {@code sluice fileset} commands, which build, verify and inspect file sets without a cluster. Start with {@link
 * dev.sluice.shell.fileset.FilesetCommand}.
 */
@NullMarked
package dev.sluice.shell.fileset;

import org.jspecify.annotations.NullMarked;
