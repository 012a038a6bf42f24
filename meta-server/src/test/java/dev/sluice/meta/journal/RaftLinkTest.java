package dev.sluice.meta.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The peer accepts the connection and stays silent, as behind a firewall that has forgotten it. */
class RaftLinkTest {
    @ParameterizedTest
    @CsvSource({"1, false", "4000000, true"})
    void isReplacedWhenIdleOrUnansweredUnlessTheRequestIsLarge(int bytes, boolean isKept) throws IOException {
        EventLoopGroup group = new NioEventLoopGroup(1);
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            long beganNanos = System.nanoTime();
            RaftLink link = RaftLink.to("127.0.0.1:" + silent.getLocalPort(), null, group, TimeDuration.ONE_SECOND);
            assertThat(link.isUsable(beganNanos + TimeUnit.SECONDS.toNanos(2))).isTrue();
            assertThat(link.isUsable(beganNanos + TimeUnit.SECONDS.toNanos(60))).isFalse();
            RaftNettyServerRequestProto.Builder request = RaftNettyServerRequestProto.newBuilder();
            request.getRequestVoteRequestBuilder()
                    .getServerRequestBuilder()
                    .setReplyId(ByteString.copyFrom(new byte[bytes]));

            assertThatThrownBy(() -> link.call(1, request.build())).isInstanceOf(TimeoutIOException.class);

            assertThat(link.isUsable(System.nanoTime())).isEqualTo(isKept);
            assertThat(link.isUsable(System.nanoTime() + TimeUnit.SECONDS.toNanos(60)))
                    .isFalse();
        } finally {
            var _ = group.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }
}
