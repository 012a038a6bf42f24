package dev.sluice.bulkload.sst;

import dev.sluice.bulkload.work.LoadThreads;
import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * A new file that another thread brings to the disk while it is written. Left to the end, that would keep the writer waiting, and all of a
 * large file at once would hold up everybody's next fsync.
 */
final class DurableOutput extends OutputStream {
    static final int BYTES_PER_SYNC = 2 * 1024 * 1024;

    /** A file takes one of them at most. */
    private static final Executor SYNCS = Executors.newCachedThreadPool(new LoadThreads("sst-sync-"));

    private final FileSystem.File file;
    private final Consumer<ByteBuffer> onBytes;
    private CompletableFuture<?> sync = CompletableFuture.completedFuture(true);
    private long written;
    private long writtenAtSync;

    /** @param onBytes sees all that is written */
    DurableOutput(FileSystem.File file, Consumer<ByteBuffer> onBytes) {
        this.file = file;
        this.onBytes = onBytes;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        file.write(ByteBuffer.wrap(bytes, offset, length), written);
        onBytes.accept(ByteBuffer.wrap(bytes, offset, length));
        written += length;
        if (written - writtenAtSync >= BYTES_PER_SYNC && sync.isDone()) {
            awaitSync();
            writtenAtSync = written;
            sync = CompletableFuture.runAsync(this::syncBeside, SYNCS);
        }
    }

    /** Returns once all is on the disk. */
    void finish() throws IOException {
        awaitSync();
        file.sync();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private void syncBeside() {
        try {
            file.sync();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** No failure may be missed: a system tells it once, and the next fsync succeeds without those bytes. */
    private void awaitSync() throws IOException {
        try {
            sync.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof UncheckedIOException failure) {
                throw failure.getCause();
            }
            throw e;
        }
    }
}
