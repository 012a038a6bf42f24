package dev.sluice.bulkload.input.remote;

import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a file of a store. Sequential reads share one request, which resumes at its offset after a failure. Reads at a position are
 * thread-safe, and go through the cache. A response that ends early counts as a transient failure.
 */
final class StoreChannel extends FileChannel {
    private static final Logger LOG = LoggerFactory.getLogger(StoreChannel.class);

    private final StoreSnapshot snapshot;
    private final ReadAheadCache cache;
    private final RemotePath path;
    private final long size;
    private final AtomicReference<@Nullable InputStream> response = new AtomicReference<>();
    private long position;
    private byte[] scratch = {};

    StoreChannel(StoreSnapshot snapshot, ReadAheadCache cache, RemotePath path, long size) {
        this.snapshot = snapshot;
        this.cache = cache;
        this.path = path;
        this.size = size;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        if (!target.hasRemaining()) {
            return 0;
        }
        if (!target.hasArray() && scratch.length < target.remaining()) {
            scratch = new byte[target.remaining()];
        }
        byte[] bytes = target.hasArray() ? target.array() : scratch;
        int offset = target.hasArray() ? target.arrayOffset() + target.position() : 0;
        int count = snapshot.call(() -> readNext(bytes, offset, target.remaining()));
        if (count > 0) {
            target.put(bytes, offset, count);
            position += count;
        }
        return count;
    }

    private int readNext(byte[] bytes, int offset, int length) throws IOException {
        try {
            InputStream in = response.get();
            if (in == null) {
                // The extra byte reveals a file that is longer than its listing says, as in HDFS while it is written.
                in = snapshot.store().open(path.inStore(), position, size - position + 1);
                response.set(in);
            }
            requireOpen();
            int count = in.read(bytes, offset, length);
            if (position + count > size) {
                throw StoreSnapshot.changed(path);
            }
            if (count < 0 && position < size) {
                throw endedEarly(position);
            }
            return count;
        } catch (IOException e) {
            closeResponse();
            requireOpen();
            throw e;
        }
    }

    @Override
    public int read(ByteBuffer target, long from) throws IOException {
        requireOpen();
        return from >= size ? -1 : cache.read(this, from, target);
    }

    /** Reads a range with a request of its own. */
    byte[] fetch(long from, int length) throws IOException {
        byte[] bytes = new byte[length];
        return snapshot.call(() -> {
            requireOpen();
            try (InputStream in = snapshot.store().open(path.inStore(), from, length)) {
                int count = in.readNBytes(bytes, 0, length);
                if (count < length) {
                    throw endedEarly(from + count);
                }
                return bytes;
            }
        });
    }

    private BlockStoreException endedEarly(long at) throws BlockStoreException {
        return snapshot.store().size(path.inStore()) == size
                ? new BlockStoreException(Kind.TRANSIENT, path + ": the response ended at byte " + at + " of " + size)
                : StoreSnapshot.changed(path);
    }

    private void requireOpen() throws ClosedChannelException {
        if (!isOpen()) {
            throw new ClosedChannelException();
        }
    }

    private void closeResponse() {
        try (InputStream ignored = response.getAndSet(null)) {
            // Closing also ends a read that blocks another thread.
        } catch (IOException e) {
            LOG.debug("{}: the response, which is no longer needed, was not closed cleanly", path, e);
        }
    }

    @Override
    protected void implCloseChannel() {
        closeResponse();
        cache.remove(this);
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public FileChannel position(long to) {
        if (to != position) {
            closeResponse();
            position = Math.min(to, size);
        }
        return this;
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long from, long count, WritableByteChannel target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long from, long length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long from, long length, boolean isShared) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock tryLock(long from, long length, boolean isShared) {
        throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer source) {
        throw new NonWritableChannelException();
    }

    @Override
    public int write(ByteBuffer source, long from) {
        throw new NonWritableChannelException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
        throw new NonWritableChannelException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long from, long count) {
        throw new NonWritableChannelException();
    }

    @Override
    public FileChannel truncate(long length) {
        throw new NonWritableChannelException();
    }

    @Override
    public void force(boolean hasMetadata) {
        throw new NonWritableChannelException();
    }
}
