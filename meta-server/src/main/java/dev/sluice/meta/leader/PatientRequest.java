package dev.sluice.meta.leader;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.rpc.Wire;
import java.util.function.BiConsumer;
import org.apache.thrift.TBase;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a request on the leader while its answer is {@code ERR_SERVICE_NOT_ACTIVE}, which Pegasus' Go client would not retry. The client gets
 * that answer shortly before its timeout, or when this server does not lead a cluster. One attempt runs at a time.
 *
 * <p>A request waits for at most {@link #WAIT_MS_MAX}, and is not executed after its client has disconnected.
 */
final class PatientRequest<R extends TBase<?, ?>> implements Responder<R> {
    private static final Logger LOG = LoggerFactory.getLogger(PatientRequest.class);

    /** That of Pegasus' admin-cli. It outlasts the default grace period of a replica server. */
    private static final int UNKNOWN_TIMEOUT_MS = 10_000;

    /** The least time that is left for the reply. A client that gets none cannot tell whether the request was executed. */
    private static final long REPLY_MS_MIN = 100;

    private static final long WAIT_MS_MAX = 30_000;
    private static final long PAUSE_MS_MIN = 10;
    private static final long PAUSE_MS_MAX = 500;

    private final MetaLeader leader;
    private final RequestHeader header;
    private final Responder<R> client;
    private final BiConsumer<RequestHeader, Responder<R>> attempt;
    private final long arrivalMs;
    private final long waitMs;
    private volatile boolean isRepeated;

    PatientRequest(
            MetaLeader leader,
            RequestHeader header,
            Responder<R> client,
            BiConsumer<RequestHeader, Responder<R>> attempt) {
        this.leader = leader;
        this.header = header;
        this.client = client;
        this.attempt = attempt;
        this.arrivalMs = leader.nowMs();
        long timeoutMs = header.knownTimeoutMs() > 0 ? header.knownTimeoutMs() : UNKNOWN_TIMEOUT_MS;
        this.waitMs = Math.min(timeoutMs - Math.max(timeoutMs / 10, REPLY_MS_MIN), WAIT_MS_MAX);
    }

    void start() {
        attempt.accept(header, this);
    }

    /**
     * Shortens a wait that starts now, so that a repeated attempt is answered within the client's timeout. A first attempt
     * may outlast a short timeout, because such clients retry to get the same reply.
     */
    static long limitWait(Responder<?> responder, long wantedMs) {
        if (responder instanceof PatientRequest<?> request
                && request.isRepeated
                && request.header.knownTimeoutMs() > 0) {
            long leftMs = request.arrivalMs + request.waitMs - request.leader.nowMs();
            return Math.max(0, Math.min(wantedMs, leftMs));
        }
        return wantedMs;
    }

    @Override
    public void reply(R reply) {
        long waitedMs = leader.nowMs() - arrivalMs;
        if (waitedMs >= waitMs
                || !isUndecided(reply)
                || !leader.holdsLease()
                || leader.state().clusterId().isEmpty()) {
            client.reply(reply);
        } else {
            long pauseMs = Math.max(PAUSE_MS_MIN, Math.min(waitedMs, PAUSE_MS_MAX));
            leader.schedule(Math.min(pauseMs, waitMs - waitedMs), () -> repeat(reply));
        }
    }

    private void repeat(R refusal) {
        if (client.isDisconnected()) {
            client.reply(refusal);
            return;
        }
        long leftMs = header.timeoutMs() > 0 ? Math.max(1, arrivalMs + header.timeoutMs() - leader.nowMs()) : 0;
        try {
            isRepeated = true;
            attempt.accept(RequestHeader.toServer((int) leftMs), this);
        } catch (RuntimeException e) {
            LOG.error("Could not process a request", e);
            client.fail(ErrorCode.ERR_UNKNOWN);
        }
    }

    private static boolean isUndecided(TBase<?, ?> reply) {
        return ReplyHints.hasValue(reply, Wire.error(ErrorCode.ERR_SERVICE_NOT_ACTIVE));
    }

    @Override
    public void fail(ErrorCode error) {
        client.fail(error);
    }
}
