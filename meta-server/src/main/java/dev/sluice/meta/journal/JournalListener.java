package dev.sluice.meta.journal;

import dev.sluice.meta.state.MetaState;

/** Receives journal events, one call at a time, on a journal thread. A slow call delays all later events. */
public interface JournalListener {
    /**
     * Replaces the state with an image that covers all entries up to {@code index}; later entries follow. Called at startup, or when this
     * member lags so far behind that the entries it needs have been purged.
     */
    void onImage(long term, long index, MetaState state);

    /** Delivers a committed entry, in order. Indexes increase but may have gaps. */
    void onCommitted(long term, long index, byte[] entry);

    /** This member leads in {@code term} and may propose. All entries of earlier terms have been delivered. */
    void onLeading(long term);

    /** This member has lost leadership. Its outstanding proposals may still be committed. */
    void onLeadershipLost();

    /** The journal has failed permanently, for example from a disk error. This is the last call. */
    void onFailed(Throwable cause);
}
