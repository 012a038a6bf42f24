package dev.sluice.meta.journal;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import dev.sluice.common.security.AccessRules;
import dev.sluice.common.security.ServerTlsMode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;

final class RaftPortTest {
    @Test
    void closesAlthoughAnAppendNeverEnds() throws Exception {
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
        RaftServer server = mock(RaftServer.class);
        when(server.appendEntries(any())).thenAnswer(call -> {
            begun.complete(true);
            return reply.join();
        });
        InetAddress loopback = InetAddress.getLoopbackAddress();
        RaftPort port = new RaftPort(server, new InetSocketAddress(loopback, 0), ServerTlsMode.OFF, AccessRules.OFF);
        port.open();

        try (Socket leader = new Socket(loopback, port.address().getPort())) {
            RaftNettyServerRequestProto.newBuilder()
                    .setAppendEntriesRequest(AppendEntriesRequestProto.getDefaultInstance())
                    .build()
                    .writeDelimitedTo(leader.getOutputStream());
            begun.get(30, TimeUnit.SECONDS);

            assertTimeoutPreemptively(Duration.ofSeconds(30), port::close);
        } finally {
            reply.complete(AppendEntriesReplyProto.getDefaultInstance());
        }
    }
}
