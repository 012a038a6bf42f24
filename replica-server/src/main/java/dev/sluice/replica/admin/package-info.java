/** What operators and tools query on a replica server: remote commands, HTTP routes, metrics and informational RPCs. */
@NullMarked
package dev.sluice.replica.admin;

import org.jspecify.annotations.NullMarked;
