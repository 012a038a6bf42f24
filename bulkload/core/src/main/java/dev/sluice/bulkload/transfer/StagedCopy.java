package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.transfer.PrefetchedFiles.Checked;
import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the files that a replica has downloaded so far to the next member of the relay chain. Thread-safe. */
public final class StagedCopy {
    /** The maximum size of one response. */
    public static final int PART_BYTES_MAX = 1 << 18;

    private static final Logger LOG = LoggerFactory.getLogger(StagedCopy.class);

    private final FileSystem files;
    private final StagingDirectory directory;
    private final Optional<SetCache> cache;
    private final Optional<PrefetchedFiles> prefetched;
    private final Map<String, SstFile> listed = new HashMap<>();
    private final Map<String, Long> checksums = new ConcurrentHashMap<>();
    private final Set<String> withMd5 = ConcurrentHashMap.newKeySet();
    private final Set<String> withRows = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytesMoved = new AtomicLong();

    /**
     * A byte range of a file.
     *
     * @param content a new buffer with the available part of the requested range; empty if none of it has arrived
     * @param bytesMoved total bytes written or hashed for all files; stops growing when the download stalls
     * @param isRight the file is complete and matches the manifest
     * @param crc32c checksum of the whole verified file; empty if it was not computed
     */
    public record Part(ByteBuffer content, long bytesMoved, boolean isRight, OptionalLong crc32c) {}

    public StagedCopy(FileSystem files, Manifest manifest, StagingDirectory directory) {
        this(files, manifest, directory, Optional.empty(), Optional.empty());
    }

    /** Creates a copy whose download first takes what it can from the prefetched files and the cache. */
    public StagedCopy(
            FileSystem files,
            Manifest manifest,
            StagingDirectory directory,
            Optional<SetCache> cache,
            Optional<PrefetchedFiles> prefetched) {
        this.prefetched = prefetched;
        this.cache = cache;
        this.files = files;
        this.directory = directory;
        manifest.files().forEach(file -> listed.put(file.name().value(), file));
    }

    public StagingDirectory directory() {
        return directory;
    }

    Optional<SetCache> cache() {
        return cache;
    }

    Optional<PrefetchedFiles> prefetched() {
        return prefetched;
    }

    /** Reads a byte range of a file. Blocking. Fails for a name that the manifest does not list. */
    public Part read(String name, long offset, int lengthMax) throws IOException {
        SstFile file = listed.get(name);
        if (file == null || offset < 0 || lengthMax < 0) {
            throw new IOException("'" + name + "' at offset " + offset + ": the load has no such file or byte range");
        }
        long moved = bytesMoved.get();
        Long checksum = checksums.get(name);
        // A file gets its final name only after verification.
        boolean isRight = checksum != null || files.exists(directory.file(file.name()));
        int wanted = (int) Math.min(Math.min(lengthMax, PART_BYTES_MAX), Math.max(0, file.size() - offset));
        ByteBuffer content = wanted == 0 ? ByteBuffer.allocate(0) : content(file, offset, wanted);
        return new Part(content, moved, isRight, checksum == null ? OptionalLong.empty() : OptionalLong.of(checksum));
    }

    private ByteBuffer content(SstFile file, long offset, int wanted) throws IOException {
        Path whole = directory.file(file.name());
        Path part = directory.part(file.name());
        // The partial file may be renamed to its final name between two checks.
        for (Path path : List.of(whole, part, whole)) {
            if (files.exists(path)) {
                try (FileSystem.File open = files.openForRead(path)) {
                    int there = (int) Math.max(0, Math.min(wanted, open.size() - offset));
                    ByteBuffer content = ByteBuffer.allocate(there);
                    if (there > 0 && open.read(content, offset) < there) {
                        throw new IOException(path + ": file was truncated while it was being read");
                    }
                    return content.flip();
                } catch (NoSuchFileException e) {
                    LOG.debug("{}: file was just renamed", path);
                }
            }
        }
        return ByteBuffer.allocate(0);
    }

    /** Whether the file's MD5 was verified during the download. */
    public boolean isMd5Verified(SstFile file) {
        return withMd5.contains(file.name().value());
    }

    /** Whether the file passed the full checks when it was prefetched or cached, and is unchanged. */
    public boolean areRowsVerified(SstFile file) {
        return withRows.contains(file.name().value());
    }

    Checked checksOf(SstFile file) {
        if (!checksums.containsKey(file.name().value())) {
            return Checked.NOTHING;
        }
        return areRowsVerified(file) ? Checked.ROWS : isMd5Verified(file) ? Checked.MD5 : Checked.CRC32C;
    }

    public void onRowsVerified(SstFile file) {
        withRows.add(file.name().value());
    }

    void onMoved(int bytes) {
        bytesMoved.addAndGet(bytes);
    }

    /** @param isByMd5 true if the MD5 was computed from the received bytes */
    void onVerified(SstFile file, long crc32c, boolean isByMd5) {
        checksums.put(file.name().value(), crc32c);
        if (isByMd5) {
            withMd5.add(file.name().value());
        }
        bytesMoved.incrementAndGet();
    }
}
