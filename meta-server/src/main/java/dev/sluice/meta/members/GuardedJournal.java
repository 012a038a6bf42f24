package dev.sluice.meta.members;

import dev.sluice.meta.journal.ForwardingJournal;
import dev.sluice.meta.journal.Journal;
import dev.sluice.meta.journal.JournalListener;
import dev.sluice.meta.state.MetaState;
import java.util.function.Consumer;

/** A journal decorator that delays the leadership notification until it is approved, and drops it if leadership is lost meanwhile. */
final class GuardedJournal extends ForwardingJournal {
    private final Consumer<Runnable> allow;

    /** {@code allow} approves by running the given task: immediately or later, on any thread, or never. */
    GuardedJournal(Journal journal, Consumer<Runnable> allow) {
        super(journal);
        this.allow = allow;
    }

    @Override
    public void start(JournalListener listener) {
        super.start(new Guarded(listener, allow));
    }

    private static final class Guarded implements JournalListener {
        private final JournalListener listener;
        private final Consumer<Runnable> allow;
        /** The term whose leadership notification awaits approval; 0 for none. */
        private long waitingTerm;

        Guarded(JournalListener listener, Consumer<Runnable> allow) {
            this.listener = listener;
            this.allow = allow;
        }

        @Override
        public void onLeading(long term) {
            synchronized (this) {
                waitingTerm = term;
            }
            allow.accept(() -> lead(term));
        }

        private synchronized void lead(long term) {
            if (waitingTerm == term) {
                waitingTerm = 0;
                listener.onLeading(term);
            }
        }

        @Override
        public synchronized void onLeadershipLost() {
            waitingTerm = 0;
            listener.onLeadershipLost();
        }

        @Override
        public void onImage(long term, long index, MetaState state) {
            listener.onImage(term, index, state);
        }

        @Override
        public void onCommitted(long term, long index, byte[] entry) {
            listener.onCommitted(term, index, entry);
        }

        @Override
        public synchronized void onFailed(Throwable cause) {
            waitingTerm = 0;
            listener.onFailed(cause);
        }
    }
}
