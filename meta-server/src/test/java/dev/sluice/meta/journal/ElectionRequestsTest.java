package dev.sluice.meta.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ElectionRequestsTest {
    private final List<String> sent = new ArrayList<>();
    private InFlight inFlight = () -> {};
    private final RaftServerRpc rpc = ElectionRequests.wrap((RaftServerRpc) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftServerRpc.class},
            (proxy, method, arguments) -> transmit(arguments[0])));

    /** What happens between a request and its reply. */
    private interface InFlight {
        void run() throws IOException;
    }

    @Test
    void onlyOneRequestToAMemberIsInFlight() throws IOException {
        inFlight = () -> {
            inFlight = () -> {};
            assertThat(ask("m1")).isFalse();
            assertThat(ask("m2")).isTrue();
        };

        assertThat(ask("m1")).isTrue();
        assertThat(ask("m1")).isTrue();
        assertThat(sent).containsExactly("m1", "m2", "m1");
    }

    @Test
    void anUnreachableMemberDeclinesAndIsAskedAgain() throws IOException {
        inFlight = ElectionRequestsTest::refuseConnection;
        assertThat(ask("m1")).isFalse();

        inFlight = () -> {};
        assertThat(ask("m1")).isTrue();
    }

    /** The chunks of a meta image have call id 0 too. */
    @Test
    void anUncheckedFailureCountsAsDeclined() throws IOException {
        inFlight = () -> {
            throw new IllegalStateException("call id 0 is in use");
        };

        assertThat(ask("m1")).isFalse();
    }

    @Test
    void aVoterThatHasRestartedIsAskedOverANewConnection() throws IOException {
        inFlight = () -> {
            inFlight = () -> {};
            throw new ClosedChannelException();
        };

        assertThat(rpc.requestVote(RequestVoteRequestProto.getDefaultInstance()))
                .isNotNull();
    }

    @Test
    void aDeadVoterIsAskedOnlyTwice() {
        inFlight = ElectionRequestsTest::refuseConnection;

        assertThatThrownBy(() -> rpc.requestVote(RequestVoteRequestProto.getDefaultInstance()))
                .isInstanceOf(ConnectException.class);
        assertThat(sent).hasSize(2);
    }

    @Test
    void otherRequestsKeepTheirErrors() {
        inFlight = ElectionRequestsTest::refuseConnection;

        assertThatThrownBy(() -> rpc.appendEntries(AppendEntriesRequestProto.getDefaultInstance()))
                .isInstanceOf(ConnectException.class);
    }

    private static void refuseConnection() throws IOException {
        throw new ConnectException("Connection refused");
    }

    private Object transmit(Object request) throws IOException {
        if (request instanceof RequestVoteRequestProto) {
            sent.add("vote");
            inFlight.run();
            return RequestVoteReplyProto.getDefaultInstance();
        }
        if (request instanceof StartLeaderElectionRequestProto election) {
            sent.add(election.getServerRequest().getReplyId().toStringUtf8());
        }
        inFlight.run();
        return StartLeaderElectionReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder().setSuccess(true))
                .build();
    }

    private boolean ask(String member) throws IOException {
        StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder().setReplyId(ByteString.copyFromUtf8(member)))
                .build();
        return rpc.startLeaderElection(request).getServerReply().getSuccess();
    }
}
