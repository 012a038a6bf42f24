package dev.sluice.replica.request;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.LimitExceededException;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.rpc.Wire;
import dev.sluice.wire.data.EntityPartResult;
import dev.sluice.wire.data.GetEntitiesResponse;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Collects the results of the parts of one get_entities, and answers when the last part has ended. The request's memory therefore stays
 * reserved while any part runs. A part's error affects only that part, but an exceeded limit fails the request. Thread-safe.
 */
final class EntityReply {
    private final Responder<GetEntitiesResponse> responder;
    private final EntityPartResult[] results;
    private int running;
    private boolean dropped;
    private @Nullable LimitExceededException exceeded;

    EntityReply(int parts, Responder<GetEntitiesResponse> responder) {
        this.responder = responder;
        this.results = new EntityPartResult[parts];
        this.running = parts;
    }

    /** Returns the responder of one part, which must be answered or dropped exactly once. */
    Responder<EntityPartResult> ofPart(int index) {
        return new Responder<>() {
            @Override
            public void reply(EntityPartResult result) {
                end(() -> results[index] = result);
            }

            @Override
            public void fail(ErrorCode error) {
                reply(new EntityPartResult().setErr(Wire.error(error)));
            }

            @Override
            public void fail(LimitExceededException limit) {
                end(() -> exceeded = limit);
            }

            @Override
            public void drop() {
                end(() -> dropped = true);
            }

            @Override
            public void reserveReplyBytes(long bytes) {
                reserve(bytes);
            }
        };
    }

    private synchronized void reserve(long bytes) {
        if (exceeded != null) {
            throw exceeded;
        }
        responder.reserveReplyBytes(bytes);
    }

    private void end(Runnable record) {
        synchronized (this) {
            record.run();
            if (--running > 0) {
                return;
            }
        }
        if (dropped) {
            responder.drop();
        } else if (exceeded != null) {
            responder.fail(exceeded);
        } else {
            responder.reply(new GetEntitiesResponse(Arrays.asList(results)));
        }
    }
}
