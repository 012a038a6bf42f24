package dev.sluice.meta.journal;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.netty.NettyFactory;
import org.apache.ratis.netty.server.NettyRpcService;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Ratis over Netty, with an ear for what followers answer: Ratis tells of that nowhere else, and confirms a read without asking
 * anybody if the same index was confirmed before. Ratis makes this by its name.
 */
public final class LeaseRpcType implements RpcType {
    private static final String FOLLOWERS = Followers.class.getName();

    private static final String OPTIONS = RatisOptions.class.getName();

    /** What is handed to the server so that these followers are heard, over connections as the options want them. */
    static Parameters parameters(Followers followers, RatisOptions options) {
        Parameters parameters = new Parameters();
        parameters.put(OPTIONS, options, RatisOptions.class);
        parameters.put(FOLLOWERS, followers, Followers.class);
        return parameters;
    }

    @Override
    public String name() {
        return LeaseRpcType.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        Followers followers = parameters.getNonNull(FOLLOWERS, Followers.class);
        RatisOptions options = parameters.getNonNull(OPTIONS, RatisOptions.class);
        if (options.tls().tls() != null) {
            return new RaftOverTls.Factory(options, followers);
        }
        return new NettyFactory(parameters) {
            @Override
            public NettyRpcService newRaftServerRpc(RaftServer server) {
                return super.newRaftServerRpc(RecipientCheck.around(server));
            }

            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
                return followers.add(super.newLogAppender(server, followers.heard(state), follower));
            }
        };
    }

    /** The other members, while this one leads. */
    static final class Followers {
        private final LeaderLease lease;
        private final Map<String, LogAppender> appenders = new ConcurrentHashMap<>();

        Followers(LeaderLease lease) {
            this.lease = lease;
        }

        /** Asks all of them whether they still follow. */
        void ask() {
            appenders.values().forEach(LogAppender::triggerHeartbeat);
        }

        /** How far that member is, while this one leads. */
        Optional<FollowerInfo> find(String id) {
            return Optional.ofNullable(appenders.get(id)).map(LogAppender::getFollower);
        }

        /** The leader's state with an ear for those that answer. */
        LeaderState heard(LeaderState state) {
            return new Heard(state, lease);
        }

        LogAppender add(LogAppender appender) {
            appenders.put(appender.getFollowerId().toString(), appender);
            return appender;
        }
    }

    /**
     * Ratis counts one too many where nothing precedes the entries: a member that has a first entry of a leader that was deposed
     * takes it for committed, and can never follow again.
     */
    static AppendEntriesRequestProto fromTheFirst(AppendEntriesRequestProto request) {
        long last = request.getEntriesCount() - 1L;
        return request.getLeaderCommit() <= last
                ? request
                : request.toBuilder().setLeaderCommit(last).build();
    }

    /** Hands everything on to the leader, and answers to the lease as well. */
    private record Heard(LeaderState leader, LeaderLease lease) implements LeaderState {
        @Override
        public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
            // One that asks for other entries follows too.
            if (reply.getResult() == AppendResult.SUCCESS || reply.getResult() == AppendResult.INCONSISTENCY) {
                lease.onFollowed(
                        appender.getFollowerId().toString(),
                        appender.getFollower().getLastRespondedAppendEntriesSendTime());
            }
            // The appender for a member's old id can fill its log. Ratis then learns the match index only from the
            // next entry, and an idle group would never admit the member. Committed entries match by definition.
            FollowerInfo follower = appender.getFollower();
            if (reply.getResult() == AppendResult.SUCCESS && leader.isFollowerBootstrapping(follower)) {
                follower.updateMatchIndex(Math.min(reply.getFollowerCommit(), follower.getNextIndex() - 1));
            }
            leader.onAppendEntriesReply(appender, reply);
        }

        @Override
        public void restart(LogAppender appender) {
            leader.restart(appender);
        }

        @Override
        public AppendEntriesRequestProto newAppendEntriesRequestProto(
                FollowerInfo follower, List<LogEntryProto> entries, @Nullable TermIndex previous, long callId) {
            AppendEntriesRequestProto request =
                    leader.newAppendEntriesRequestProto(follower, entries, previous, callId);
            return previous == null ? fromTheFirst(request) : request;
        }

        @Override
        public void checkHealth(FollowerInfo follower) {
            leader.checkHealth(follower);
        }

        @Override
        public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
            return leader.onFollowerTerm(follower, followerTerm);
        }

        @Override
        public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
            leader.onFollowerCommitIndex(follower, commitIndex);
        }

        @Override
        public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
            leader.onFollowerSuccessAppendEntries(follower);
        }

        @Override
        public boolean isFollowerBootstrapping(FollowerInfo follower) {
            return leader.isFollowerBootstrapping(follower);
        }
    }
}
