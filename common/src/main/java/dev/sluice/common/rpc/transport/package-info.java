/** What both ends of a connection share: network threads, the hello handshake and streams. */
@NullMarked
package dev.sluice.common.rpc.transport;

import org.jspecify.annotations.NullMarked;
