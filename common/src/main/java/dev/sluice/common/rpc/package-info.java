/**
 * RPCs and streams between processes, using the framing of the Pegasus client protocol.
 *
 * <p>Start with {@link dev.sluice.common.rpc.RpcClient} and {@link dev.sluice.common.rpc.RpcHandlers}. The Netty implementation is {@link
 * dev.sluice.common.rpc.NettyRpcServer} and {@link dev.sluice.common.rpc.NettyRpcClient}. Task codes are defined in {@link
 * dev.sluice.common.rpc.DataRpcs}, {@link dev.sluice.common.rpc.AdminRpcs} and {@link dev.sluice.common.rpc.InternalRpcs}. The transport
 * interprets only the hello between servers and the authentication messages.
 *
 * <p>Decoding is bounded by the frame size, and bad input affects only its own connection.
 */
@NullMarked
package dev.sluice.common.rpc;

import org.jspecify.annotations.NullMarked;
