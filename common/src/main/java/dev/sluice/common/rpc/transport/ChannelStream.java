package dev.sluice.common.rpc.transport;

import dev.sluice.common.rpc.RpcStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.apache.thrift.TBase;
import org.apache.thrift.TException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a stream on a dedicated connection. Frames sent before the connection is ready are buffered.
 *
 * <p>The listener is called only on the connection's network thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection, which is handled
public final class ChannelStream<S extends TBase<?, ?>, T> implements RpcStream<S> {
    private static final Logger LOG = LoggerFactory.getLogger(ChannelStream.class);

    private static final int FRAMES_BEFORE_CONNECTED_MAX = 64;
    private static final int CLOSE_AT_LATEST_MS = 1000;

    private final String name;
    private final Encoder<S> encoder;
    private final int frameBytesMax;
    private final Queue<ByteBuf> beforeConnected = new ArrayDeque<>();
    private final Object lock = new Object();
    private @Nullable Channel channel;
    private boolean closed;
    private @Nullable String reason;

    private RpcStream.@Nullable Listener<T> listener;

    /** Serializes one frame to its wire format. */
    public interface Encoder<S> {
        void encode(ByteBuf out, S frame) throws TException;
    }

    public ChannelStream(String name, Encoder<S> encoder, int frameBytesMax) {
        this.name = name;
        this.encoder = encoder;
        this.frameBytesMax = frameBytesMax;
    }

    public void listener(RpcStream.Listener<T> newListener) {
        listener = newListener;
    }

    @Override
    public void send(S frame) {
        ByteBuf out = Unpooled.EMPTY_BUFFER;
        boolean handedOver = false;
        try {
            synchronized (lock) {
                if (closed) {
                    return;
                }
                out = channel == null ? Unpooled.buffer() : channel.alloc().ioBuffer();
                encoder.encode(out, frame);
                if (out.readableBytes() > frameBytesMax) {
                    throw new IllegalArgumentException(name + ": frame of " + out.readableBytes()
                            + " bytes exceeds the limit of " + frameBytesMax + " bytes");
                }
                handedOver = true;
                if (channel == null) {
                    beforeConnected.add(out);
                } else {
                    channel.writeAndFlush(out, channel.voidPromise());
                }
            }
        } catch (TException e) {
            throw new IllegalArgumentException(name + ": cannot encode the frame", e);
        } finally {
            if (!handedOver) {
                out.release();
            }
        }
    }

    @Override
    public boolean isWritable() {
        synchronized (lock) {
            return channel == null ? beforeConnected.size() < FRAMES_BEFORE_CONNECTED_MAX : channel.isWritable();
        }
    }

    @Override
    public void close() {
        close("closed locally");
    }

    /** Closes the connection after a short grace period in which queued frames are flushed. */
    public void close(String why) {
        Channel toClose;
        synchronized (lock) {
            if (closed) {
                return;
            }
            closed = true;
            reason = why;
            toClose = channel;
        }
        if (toClose != null) {
            toClose.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
            toClose.eventLoop().schedule(() -> toClose.close(), CLOSE_AT_LATEST_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Flushes the buffered frames to the new connection. Returns false if the stream is already closed. */
    public boolean onConnected(Channel connected) {
        boolean wasFull;
        synchronized (lock) {
            if (closed) {
                return false;
            }
            wasFull = beforeConnected.size() >= FRAMES_BEFORE_CONNECTED_MAX;
            channel = connected;
            for (ByteBuf waiting = beforeConnected.poll(); waiting != null; waiting = beforeConnected.poll()) {
                connected.write(waiting, connected.voidPromise());
            }
            connected.flush();
        }
        if (wasFull && connected.isWritable()) {
            onWritable();
        }
        return true;
    }

    public void onFrame(T frame) {
        synchronized (lock) {
            if (closed) {
                return;
            }
        }
        notifyListener(currentListener -> currentListener.onFrame(frame));
    }

    public void onWritable() {
        notifyListener(RpcStream.Listener::onWritable);
    }

    /** Called when the connection was closed or could not be established. */
    public void onClosed(String why) {
        String closeReason;
        synchronized (lock) {
            closed = true;
            closeReason = reason == null ? why : reason;
            for (ByteBuf waiting = beforeConnected.poll(); waiting != null; waiting = beforeConnected.poll()) {
                waiting.release();
            }
        }
        notifyListener(currentListener -> currentListener.onClosed(closeReason));
    }

    private void notifyListener(Call<T> call) {
        RpcStream.Listener<T> currentListener = listener;
        if (currentListener == null) {
            return;
        }
        try {
            call.on(currentListener);
        } catch (RuntimeException | Error e) {
            LOG.error("{}: a listener failed; the stream is closed", name, e);
            close("listener failed: " + e);
        }
    }

    private interface Call<T> {
        void on(RpcStream.Listener<T> listener);
    }
}
