package dev.sluice.bulkload.write;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockWriter;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.UnfinishedWrite;
import dev.sluice.bulkload.verify.Md5;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes and deletes the metadata files of a set, and optionally the sidecar files that Pegasus requires in a local directory. */
@Internal
public final class MetadataFileWriter {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataFileWriter.class);
    private static final String SIDECAR_SUFFIX = ".meta";

    private final BlockStore store;
    private final boolean hasSidecars;
    private final Patience retryPolicy;

    public MetadataFileWriter(BlockStore store, boolean hasSidecars, Patience patience) {
        this.store = store;
        this.hasSidecars = hasSidecars;
        this.retryPolicy = patience;
    }

    /** Writes a file, atomically replacing any existing file. */
    public void put(String path, byte[] content) throws IOException {
        retryPolicy.run(() -> {
            try (BlockWriter writer = store.create(path)) {
                writer.write(content);
                writer.commit();
            }
        });
    }

    /** Writes a file. Fails if it already exists. */
    public void putNew(String path, byte[] content) throws IOException {
        retryPolicy.run(() -> {
            try (BlockWriter writer = store.create(path)) {
                writer.write(content);
                writer.commitNew();
            }
        });
    }

    void putSidecar(String path, byte[] content) throws IOException {
        putSidecar(path, HexFormat.of().formatHex(Md5.newDigest().digest(content)), content.length);
    }

    void putSidecar(String path, String md5, long size) throws IOException {
        if (hasSidecars) {
            String json = "{\"md5\":\"" + md5 + "\",\"size\":" + size + "}";
            put(sidecar(path), json.getBytes(StandardCharsets.UTF_8));
        }
    }

    public void delete(String path) throws IOException {
        retryPolicy.run(() -> store.delete(path));
        if (hasSidecars) {
            retryPolicy.run(() -> store.delete(sidecar(path)));
        }
    }

    /** Deletes a file and only logs a failure. For files that are harmless if left behind. */
    public void deleteQuietly(String path) {
        try {
            delete(path);
        } catch (IOException e) {
            LOG.warn("{}: could not be deleted: {}", store.describe(path), e.getMessage());
        }
    }

    /** Discards unfinished writes. A permanent failure is only logged, because listing uploads needs a permission of its own in S3. */
    public void discardUnfinished(String directory, Predicate<UnfinishedWrite> isAbandoned) throws IOException {
        try {
            retryPolicy.run(() -> store.discardUnfinished(directory, isAbandoned));
        } catch (BlockStoreException e) {
            if (e.kind() == BlockStoreException.Kind.TRANSIENT) {
                throw e;
            }
            LOG.info("{}: the uploads of killed writers may remain: {}", store.describe(directory), e.getMessage());
        }
    }

    /** Maps a sidecar's name to the name of its file. Other names are returned unchanged. */
    static String fileOf(String name) {
        return name.startsWith(".") && name.endsWith(SIDECAR_SUFFIX)
                ? name.substring(1, name.length() - SIDECAR_SUFFIX.length())
                : name;
    }

    static String sidecar(String path) {
        int slash = path.lastIndexOf('/');
        return path.substring(0, slash + 1) + "." + path.substring(slash + 1) + SIDECAR_SUFFIX;
    }
}
