package dev.sluice.common.rpc;

/** One end of a bidirectional stream of frames. Thread-safe. */
public interface RpcStream<S> extends AutoCloseable {
    /** Sends a frame, preserving order. The frame is dropped if the stream is closed. */
    void send(S frame);

    /** Returns false while the send buffer is full. The sender should then hold back updates. */
    boolean isWritable();

    /** Closes the stream at both ends. */
    @Override
    void close();

    /** Receives the events of a stream, one call at a time. */
    interface Listener<T> {
        void onFrame(T frame);

        /** Called when the stream is writable again after {@link RpcStream#isWritable} was false. */
        void onWritable();

        /** The final callback. The reason is meant for logging. */
        void onClosed(String reason);
    }
}
