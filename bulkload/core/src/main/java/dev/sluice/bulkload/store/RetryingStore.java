package dev.sluice.bulkload.store;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.Internal;
import dev.sluice.common.file.ArrayReadStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A view of a store that retries each read by the {@link StorePolicy}. A transfer resumes where it broke off. Only the writer of a file can
 * repeat a write, which it does with {@link Patience}.
 */
@Internal
public final class RetryingStore extends ForwardingStore {
    private static final Logger LOG = LoggerFactory.getLogger(RetryingStore.class);

    private final Patience patience;
    private final Listener listener;

    /** Observes the reads, on their threads. */
    public interface Listener {
        void onProgress();

        default void onRetry(BlockStoreException failure) {}
    }

    private interface Read<T> {
        T run() throws BlockStoreException;
    }

    /** @param stop ends the retries: the call then throws the store's last failure */
    public RetryingStore(BlockStore store, StopSignal stop) {
        this(store, stop, () -> {});
    }

    public RetryingStore(BlockStore store, StopSignal stop, Listener listener) {
        this(store, new Patience(store, stop), listener);
    }

    public RetryingStore(BlockStore store, Patience patience) {
        this(store, patience, () -> {});
    }

    private RetryingStore(BlockStore store, Patience patience, Listener listener) {
        super(withoutRetries(store));
        this.patience = patience;
        this.listener = listener;
    }

    /** Returns a view in which all stores retry. It must not be closed. */
    public static BlockStores ofAll(BlockStores stores, StopSignal stop, Listener listener) {
        return stores.view(store -> new RetryingStore(store, stop, listener));
    }

    /** For a caller that has its own {@link StoreRetries} and stop signal. */
    public static BlockStore withoutRetries(BlockStore store) {
        return store instanceof RetryingStore view ? view.store : store;
    }

    @Override
    public long size(String path) throws BlockStoreException {
        return retried(() -> store.size(path));
    }

    @Override
    public long modifiedAtMs(String path) throws BlockStoreException {
        return retried(() -> store.modifiedAtMs(path));
    }

    @Override
    public StoreEntry fileEntry(String path) throws BlockStoreException {
        return retried(() -> store.fileEntry(path));
    }

    @Override
    public List<String> list(String path) throws BlockStoreException {
        return retried(() -> store.list(path));
    }

    @Override
    public List<StoreEntry> entries(String path) throws BlockStoreException {
        return retried(() -> store.entries(path));
    }

    @Override
    public Optional<Path> localFile(String path) throws BlockStoreException {
        return retried(() -> store.localFile(path));
    }

    /** The stream ends early only at the end of the file. */
    @Override
    public InputStream open(String path, long offset, long length) throws BlockStoreException {
        return new ResumingStream(path, offset, length, retried(() -> store.open(path, offset, length)));
    }

    private <T> T retried(Read<T> read) throws BlockStoreException {
        try {
            return patience.call(() -> observed(read));
        } catch (BlockStoreException e) {
            throw e.afterRetries();
        } catch (IOException e) {
            throw new AssertionError("a read throws only the store's exception", e);
        }
    }

    private <T> T observed(Read<T> read) throws BlockStoreException {
        try {
            T answer = read.run();
            listener.onProgress();
            return answer;
        } catch (BlockStoreException e) {
            if (StorePolicy.isTransient(e)) {
                listener.onRetry(e);
            }
            throw e;
        }
    }

    private final class ResumingStream extends ArrayReadStream {
        private final String path;
        private long position;
        private long remaining;
        private volatile @Nullable InputStream response;
        private volatile boolean isClosed;

        ResumingStream(String path, long offset, long length, InputStream response) {
            this.path = path;
            this.position = offset;
            this.remaining = length;
            this.response = response;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws BlockStoreException {
            return length == 0 ? 0 : remaining == 0 ? -1 : retried(() -> readOnce(target, offset, length));
        }

        private int readOnce(byte[] target, int offset, int length) throws BlockStoreException {
            try {
                InputStream in = response;
                if (in == null && !isClosed) {
                    in = store.open(path, position, remaining);
                    response = in;
                }
                if (in == null || isClosed) {
                    throw new IOException("the stream is closed");
                }
                int count = in.read(target, offset, length);
                if (count >= 0) {
                    position += count;
                    remaining -= count;
                } else if (position < store.size(path)) {
                    throw new IOException("the response ended early, at byte " + position);
                }
                return count;
            } catch (IOException e) {
                closeResponse();
                BlockStoreException failure = e instanceof BlockStoreException known
                        ? known
                        : new BlockStoreException(BlockStoreException.Kind.TRANSIENT, path + ": " + e.getMessage(), e);
                throw isClosed ? failure.afterRetries() : failure;
            }
        }

        @Override
        public void close() {
            isClosed = true;
            closeResponse();
        }

        /** A failure does not affect the bytes that were read. */
        private void closeResponse() {
            InputStream in = response;
            response = null;
            try {
                if (in != null) {
                    in.close();
                }
            } catch (IOException e) {
                LOG.debug("{}: could not close a response: {}", path, e.getMessage());
            }
        }
    }
}
