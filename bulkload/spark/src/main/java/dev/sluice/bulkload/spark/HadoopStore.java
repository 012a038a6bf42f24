package dev.sluice.bulkload.spark;

import static dev.sluice.bulkload.store.UnfinishedWrite.TEMPORARY_PREFIX;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.BlockWriter;
import dev.sluice.bulkload.store.PartStream;
import dev.sluice.bulkload.store.StorePath;
import dev.sluice.bulkload.store.StreamCopy;
import dev.sluice.bulkload.store.UnfinishedWrite;
import dev.sluice.bulkload.work.Cleanup;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.hadoop.fs.ClusterStorageCapacityExceededException;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.Options.Rename;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.security.AccessControlException;

/**
 * Adapts a Hadoop file system to a block store. Writes are buffered in memory until commit, so they suit only small files.
 *
 * <p>Replacing a file is atomic on HDFS, on the local disk, and on object stores that publish a file on close. Other file systems delete
 * the old file first.
 */
final class HadoopStore implements BlockStore {
    /** A missing bucket and a wrong region. The classes are in hadoop-aws, which is optional. */
    private static final Set<String> PERMANENT_IN_S3A = Set.of("UnknownStoreException", "AWSRedirectException");

    private final FileSystem files;

    HadoopStore(FileSystem files) {
        this.files = files;
    }

    @Override
    public long size(String path) throws BlockStoreException {
        try {
            FileStatus status = files.getFileStatus(resolve(path));
            if (status.isDirectory()) {
                throw new BlockStoreException(Kind.PERMANENT, path + ": is a directory, expected a file");
            }
            return status.getLen();
        } catch (IOException e) {
            throw failure(path, e);
        }
    }

    @Override
    public InputStream open(String path, long offset, long length) throws BlockStoreException {
        Path file = resolve(path);
        try {
            FSDataInputStream in = files.open(file);
            try {
                in.seek(offset);
            } catch (EOFException e) {
                in.close();
                return InputStream.nullInputStream();
            } catch (IOException e) {
                in.close();
                throw e;
            }
            return new PartStream(length) {
                @Override
                protected int readSome(byte[] target, int start, int count) throws BlockStoreException {
                    try {
                        return in.read(target, start, count);
                    } catch (IOException e) {
                        throw failure(path, e);
                    }
                }

                @Override
                public void close() throws IOException {
                    in.close();
                }
            };
        } catch (IOException e) {
            throw failure(path, e);
        }
    }

    @Override
    public List<String> list(String directory) throws BlockStoreException {
        List<String> names = new ArrayList<>();
        try {
            for (FileStatus entry : files.listStatus(resolve(directory))) {
                if (!entry.getPath().getName().startsWith(TEMPORARY_PREFIX)) {
                    names.add(entry.getPath().getName());
                }
            }
        } catch (FileNotFoundException e) {
            return List.of();
        } catch (IOException e) {
            throw failure(directory, e);
        }
        Collections.sort(names);
        return Collections.unmodifiableList(names);
    }

    @Override
    public BlockWriter create(String path) throws BlockStoreException {
        return new Writer(path, resolve(path));
    }

    @Override
    public void take(java.nio.file.Path localFile, String path) throws BlockStoreException {
        try (BlockWriter writer = create(path)) {
            Files.copy(localFile, writer);
            writer.commit();
            Files.delete(localFile);
        } catch (IOException e) {
            throw failure(path, e);
        }
    }

    @Override
    public void copy(String from, String to) throws BlockStoreException {
        StreamCopy.copy(this, from, to);
    }

    @Override
    public void delete(String path) throws BlockStoreException {
        Path file = resolve(path);
        try {
            if (!DurableFiles.isObjectStore(files) && files.getFileStatus(file).isDirectory()) {
                if (!list(path).isEmpty()) {
                    throw new BlockStoreException(Kind.PERMANENT, path + ": the directory is not empty");
                }
                discardBelow(file, "", write -> true);
            }
            if (!files.delete(file, false) && files.exists(file)) {
                throw new BlockStoreException(Kind.TRANSIENT, path + ": could not be deleted");
            }
        } catch (FileNotFoundException e) {
            // Already deleted.
        } catch (IOException e) {
            throw failure(path, e);
        }
    }

    /** Does nothing in an object store: it has no temporary files, and Hadoop's file system API cannot list its multipart uploads. */
    @Override
    public void discardUnfinished(String directory, Predicate<UnfinishedWrite> isAbandoned) throws BlockStoreException {
        try {
            if (!DurableFiles.isObjectStore(files)) {
                discardBelow(resolve(directory), "", isAbandoned);
            }
        } catch (IOException e) {
            throw failure(directory, e);
        }
    }

    private void discardBelow(Path directory, String prefix, Predicate<UnfinishedWrite> isAbandoned)
            throws IOException {
        FileStatus[] children;
        try {
            children = files.listStatus(directory);
        } catch (FileNotFoundException e) {
            return; // another process has deleted the directory
        }
        for (FileStatus child : children) {
            String name = child.getPath().getName();
            // The local file system follows symbolic links, so the search is confined to the partitions of a set.
            if (child.isDirectory() && prefix.isEmpty()) {
                discardBelow(child.getPath(), name + "/", isAbandoned);
            } else if (name.startsWith(TEMPORARY_PREFIX)
                    && isAbandoned.test(new UnfinishedWrite(prefix + name, child.getModificationTime()))) {
                files.delete(child.getPath(), false);
            }
        }
    }

    @Override
    public String describe(String path) {
        URI uri = files.getUri();
        return new Path(uri.getScheme(), uri.getAuthority(), path.startsWith("/") ? path : "/" + path).toString();
    }

    /** Does nothing, because the caller owns the file system. */
    @Override
    public void close() {}

    private Path resolve(String path) throws BlockStoreException {
        URI uri = files.getUri();
        return new Path(
                uri.getScheme(), uri.getAuthority(), "/" + StorePath.parse(path).text());
    }

    static BlockStoreException failure(String path, IOException e) {
        if (e instanceof BlockStoreException known) {
            return known;
        }
        if (e.getCause() instanceof InterruptedException) {
            // Hadoop has cleared the interrupt.
            Thread.currentThread().interrupt();
        }
        boolean isPermanent = e instanceof AccessControlException
                || e instanceof AccessDeniedException
                || PERMANENT_IN_S3A.contains(e.getClass().getSimpleName())
                || e instanceof FileAlreadyExistsException
                || e instanceof ClusterStorageCapacityExceededException
                || (e instanceof InterruptedIOException && !(e instanceof SocketTimeoutException));
        // HDFS reports a path below a file as an access violation with this message.
        boolean isMissing = e instanceof FileNotFoundException
                || String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT).contains("is not a directory");
        Kind kind = isMissing ? Kind.NOT_FOUND : isPermanent ? Kind.PERMANENT : Kind.TRANSIENT;
        return new BlockStoreException(kind, path + ": " + e.getMessage(), e);
    }

    private final class Writer extends BlockWriter {
        private final String path;
        private final Path file;
        private final ByteArrayOutputStream content = new ByteArrayOutputStream();

        Writer(String path, Path file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public void write(int value) {
            content.write(value);
        }

        @Override
        public void write(byte[] source, int offset, int length) {
            content.write(source, offset, length);
        }

        @Override
        public void commit() throws BlockStoreException {
            try {
                if (DurableFiles.isObjectStore(files)) {
                    put(file, true);
                } else {
                    putByRename(true);
                }
            } catch (IOException e) {
                throw failure(path, e);
            }
        }

        /** Not atomic on object stores, which check and then write: two concurrent writers may both succeed. */
        @Override
        public void commitNew() throws BlockStoreException {
            try {
                if (files.exists(file)) {
                    throw exists(path);
                }
                if (DurableFiles.isObjectStore(files)) {
                    put(file, false);
                } else {
                    putByRename(false);
                }
            } catch (FileAlreadyExistsException e) {
                throw exists(path);
            } catch (IOException e) {
                throw failure(path, e);
            }
        }

        @Override
        public void close() {
            content.reset();
        }

        private void put(Path target, boolean replaces) throws IOException {
            // Hadoop's local file system may discard a pending interrupt while it sets the permissions.
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("interrupted");
            }
            DurableFiles.write(files, target, replaces, content::writeTo);
        }

        private void putByRename(boolean replaces) throws IOException {
            Path temporary = new Path(file.getParent(), TEMPORARY_PREFIX + UUID.randomUUID());
            try {
                put(temporary, false);
                if (files instanceof RawLocalFileSystem local) {
                    DurableFiles.rename(local, temporary, file);
                } else {
                    new Renaming(files).rename(temporary, file, replaces ? Rename.OVERWRITE : Rename.NONE);
                }
            } catch (IOException e) {
                try {
                    Cleanup.despiteInterrupt(() -> files.delete(temporary, false));
                } catch (IOException alsoFailed) {
                    e.addSuppressed(alsoFailed);
                }
                throw e;
            }
        }
    }

    /** Exposes Hadoop's overwriting rename, which is protected and only accessible to subclasses. */
    private static final class Renaming extends FilterFileSystem {
        Renaming(FileSystem files) {
            super(files);
        }

        void rename(Path from, Path to, Rename how) throws IOException {
            rename(from, to, new Rename[] {how});
        }
    }
}
