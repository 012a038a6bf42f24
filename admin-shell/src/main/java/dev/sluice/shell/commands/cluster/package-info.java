/** Shell commands for nodes, meta servers and partitions. */
@NullMarked
package dev.sluice.shell.commands.cluster;

import org.jspecify.annotations.NullMarked;
