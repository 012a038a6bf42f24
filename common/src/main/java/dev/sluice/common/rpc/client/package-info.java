/** Outbound connections on Netty. Start with {@code NettyRpcClient}. */
@NullMarked
package dev.sluice.common.rpc.client;

import org.jspecify.annotations.NullMarked;
