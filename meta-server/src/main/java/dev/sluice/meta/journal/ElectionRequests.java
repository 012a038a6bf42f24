package dev.sluice.meta.journal;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.RaftServerRpc;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the requests that ask a successor to start an election. It works around two faults in the leadership transfer of Ratis 3.3.0:
 *
 * <ul>
 *   <li>These requests all have call id 0, so a second one to the same member fails while the first waits for its reply.
 *   <li>A transfer whose first request fails at once is reported as failed but never times out. The leader then refuses all entries
 *       until the next election.
 * </ul>
 *
 * <p>An overlapping or failed request therefore counts as declined. Unless another request succeeds, the transfer then times out.
 */
final class ElectionRequests implements InvocationHandler {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionRequests.class);
    private static final StartLeaderElectionReplyProto DECLINED = StartLeaderElectionReplyProto.getDefaultInstance();

    private final RaftServerRpc transport;
    /** The members with a request in flight. */
    private final Set<String> asked = ConcurrentHashMap.newKeySet();

    private ElectionRequests(RaftServerRpc transport) {
        this.transport = transport;
    }

    /** Wraps the transport for use by its server. */
    static RaftServerRpc wrap(RaftServerRpc transport) {
        return (RaftServerRpc) Proxy.newProxyInstance(
                RaftServerRpc.class.getClassLoader(),
                new Class<?>[] {RaftServerRpc.class},
                new ElectionRequests(transport));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (arguments != null && arguments[0] instanceof StartLeaderElectionRequestProto request) {
            return send(request);
        }
        try {
            return method.invoke(transport, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private StartLeaderElectionReplyProto send(StartLeaderElectionRequestProto request) {
        String successor = request.getServerRequest().getReplyId().toStringUtf8();
        if (!asked.add(successor)) {
            return DECLINED;
        }
        try {
            return transport.startLeaderElection(request);
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "Member {} of the meta group did not answer the request to become leader: {}",
                    successor,
                    e.toString());
            return DECLINED;
        } finally {
            asked.remove(successor);
        }
    }
}
