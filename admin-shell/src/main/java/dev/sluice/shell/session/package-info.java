/** The state of a shell, and the base classes of its commands. */
@NullMarked
package dev.sluice.shell.session;

import org.jspecify.annotations.NullMarked;
