package dev.sluice.replica.replication;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Mutation;
import java.util.List;

/** An action that a role asks the driver to perform. Effects are performed in order. */
public sealed interface Effect {
    /** Dispatches to the handler method for this effect. */
    void performOn(Handler handler);

    /** Appends to the log. Completes with {@link Role#onLogWritten}. */
    record Append(long sequence, List<Mutation> mutations, boolean fsync) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.append(this);
        }
    }

    /** Applies a mutation to the engine, then replies to these clients with its decree. */
    record Commit(Mutation mutation, List<Long> tokens) implements Effect {
        public Commit {
            tokens = List.copyOf(tokens);
        }

        @Override
        public void performOn(Handler handler) {
            handler.commit(this);
        }
    }

    /**
     * Evaluates the atomic operations among the writes in order, once all committed mutations are applied. Each sees the results of the
     * preceding writes. Completes with {@link Role#onEvaluated}.
     */
    record Evaluate(List<Write> writes) implements Effect {
        public Evaluate {
            writes = List.copyOf(writes);
        }

        @Override
        public void performOn(Handler handler) {
            handler.evaluate(this);
        }
    }

    /** Fails a client's write or a publish: it was rejected, or its outcome is unknown. */
    record Refuse(long token, ErrorCode error) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.refuse(this);
        }
    }

    /** Sends a prepare. Completes with {@link Role#onPrepareAnswer}, with {@link PrepareAnswer#lost} on a timeout or error. */
    record Send(HostPort to, Prepare prepare) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.send(this);
        }
    }

    /** Reads the log for a lagging peer. Completes with {@link Role#onLogRead}, with no mutations if the log starts later. */
    record ReadLog(HostPort peer, long fromDecree) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.readLog(this);
        }
    }

    record Answer(long token, PrepareAnswer answer) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.answer(this);
        }
    }

    /** Replies to a learn request: see {@link CatchUpMethod}. */
    record SendCatchUp(long token, CatchUpRequest catchUp, CatchUpMethod method) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.sendCatchUp(this);
        }
    }

    /** Sends a learn request to the primary. Completes with {@link Role#onLearned}. */
    record RequestCatchUp(CatchUpRequest catchUp, HostPort primary) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.requestCatchUp(this);
        }
    }

    /** Starts serving clients once the new primary has applied the mutations it inherited. */
    record Serve() implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.serve(this);
        }
    }

    /** Sends an updated report to the meta leader. */
    record Report() implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.report(this);
        }
    }

    /** Schedules an extra {@link Role#onTick} after the delay. */
    record Wake(long delayMs) implements Effect {
        @Override
        public void performOn(Handler handler) {
            handler.wake(this);
        }
    }

    /** How a primary responds to a learn request. */
    enum CatchUpMethod {
        /** Rejected: this replica is not a serving primary under that ballot, or the requester is not a learner. */
        REFUSE,
        /** Send a checkpoint, because the learner's data is unusable or ahead of the primary's commit point. */
        CHECKPOINT,
        /**
         * Send as many of the missing committed mutations as fit; {@link Role#onLogSentToLearner} reports how many. Falls back to a checkpoint if the
         * log starts too late, or publishes a load that the learner has not staged.
         */
        LOG,
        /** The learner receives the remaining mutations as ordinary prepares. */
        PREPARES
    }

    /** Implemented by the driver, with one method per effect. */
    interface Handler {
        void append(Append effect);

        void commit(Commit effect);

        void evaluate(Evaluate effect);

        void refuse(Refuse effect);

        void send(Send effect);

        void readLog(ReadLog effect);

        void answer(Answer effect);

        void sendCatchUp(SendCatchUp effect);

        void requestCatchUp(RequestCatchUp effect);

        void serve(Serve effect);

        void report(Report effect);

        void wake(Wake effect);
    }
}
