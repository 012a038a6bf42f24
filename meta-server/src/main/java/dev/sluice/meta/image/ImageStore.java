package dev.sluice.meta.image;

import dev.sluice.common.file.FileSystem;
import dev.sluice.meta.state.HistoryPosition;
import dev.sluice.meta.state.MetaState;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directory of a meta server's two newest images. A file gets its final name only once it is complete and durable. Thread-safe. */
public final class ImageStore {
    private static final Logger LOG = LoggerFactory.getLogger(ImageStore.class);
    private static final String PREFIX = "image-";
    private static final String TEMPORARY = ".tmp";
    private static final String DAMAGED = ".damaged";
    private static final int KEPT = 2;
    private static final int CHUNK_BYTES = 1 << 17;

    private final FileSystem files;
    private final Path directory;
    private final Runnable rest;
    private final AtomicLong exchanges = new AtomicLong();
    /** Newest first. */
    private List<Image> images = List.of();

    private volatile Runnable onDiscarded = () -> {};

    public ImageStore(FileSystem files, Path directory) {
        this(files, directory, () -> {});
    }

    /** Creates a store that calls {@code rest} after each small step of writing an image, see {@link ImageWriteThrottle}. */
    public ImageStore(FileSystem files, Path directory, Runnable rest) {
        this.files = files;
        this.directory = directory;
        this.rest = rest;
    }

    public Path directory() {
        return directory;
    }

    /** Scans the directory and verifies the images. A damaged image is logged and set aside. */
    public synchronized void open() throws IOException {
        makeDirectory();
        List<Image> found = new ArrayList<>();
        Map<String, DamagedImageException> damaged = new TreeMap<>();
        for (String name : files.list(directory)) {
            Path path = directory.resolve(name);
            if (name.endsWith(TEMPORARY)) {
                files.delete(path);
            } else if (name.matches(PREFIX + "[0-9]+")) {
                try {
                    found.add(ImageFile.check(files, path));
                } catch (DamagedImageException e) {
                    damaged.put(name + DAMAGED, e);
                    files.rename(path, directory.resolve(name + DAMAGED));
                }
            }
        }
        found.sort(Comparator.comparingLong(Image::index).reversed());
        images = List.copyOf(found);
        String instead = describeFallback(images);
        damaged.forEach((name, why) -> LOG.error("Renamed a damaged meta image to {}: {}", name, instead, why));
    }

    /** Sets the listener that runs, on any thread, after {@link #verify} has discarded an image. */
    public void onDiscarded(Runnable listener) {
        onDiscarded = listener;
    }

    /** Reads the whole image. If that fails, the image is discarded and the failure is thrown. */
    public void verify(Image image) throws IOException {
        try {
            var _ = ImageFile.check(files, image.path());
        } catch (IOException e) {
            if (e instanceof DamagedImageException || !files.exists(image.path())) {
                discard(image, e);
            }
            throw e;
        }
    }

    private synchronized void discard(Image image, IOException cause) throws IOException {
        if (!images.contains(image)) {
            return;
        }
        images = images.stream().filter(other -> !other.equals(image)).toList();
        LOG.error("The meta image {} is corrupt or missing; a new image replaces it", image.path(), cause);
        if (files.exists(image.path())) {
            files.rename(image.path(), directory.resolve(image.path().getFileName() + DAMAGED));
        }
        onDiscarded.run();
    }

    /** Describes what startup falls back on after finding a damaged image. */
    static String describeFallback(List<Image> whole) {
        return whole.isEmpty()
                ? "no other image is intact, so the state is rebuilt from the start of the journal,"
                        + " if that has not been purged"
                : "the state is read from " + whole.get(0).path().getFileName();
    }

    /** Fsyncs images that were placed in the directory externally. */
    public synchronized void sync() throws IOException {
        for (Image image : images) {
            try (FileSystem.File file = files.open(image.path())) {
                file.sync();
            }
        }
        files.syncDirectory(directory);
        Path parent = directory.getParent();
        if (parent != null) {
            files.syncDirectory(parent);
        }
    }

    /** A new directory is durable only after its parent has been synced. */
    private void makeDirectory() throws IOException {
        List<Path> missing = new ArrayList<>();
        for (Path path = directory; path != null && !files.exists(path); path = path.getParent()) {
            missing.add(path);
        }
        files.createDirectories(directory);
        for (Path made : missing) {
            if (made.getParent() != null) {
                files.syncDirectory(made.getParent());
            }
        }
    }

    /** The images, newest first. */
    public synchronized List<Image> images() {
        return images;
    }

    public Optional<Image> newest() {
        return images().stream().findFirst();
    }

    public MetaState read(Image image) throws IOException {
        return ImageFile.read(files, image.path());
    }

    public Image write(long term, long index, MetaState state) throws IOException {
        Path temporary = temporary(index);
        files.delete(temporary);
        return install(ImageFile.write(files, temporary, term, index, state, rest));
    }

    /** Writes an image that is not kept here to a stream, through a temporary file. */
    public void export(long term, long index, MetaState state, OutputStream out) throws IOException {
        Path temporary = exchanged();
        try {
            Image image = ImageFile.write(files, temporary, term, index, state, () -> {});
            for (long offset = 0; offset < image.bytes(); offset += CHUNK_BYTES) {
                ByteBuffer chunk = readChunk(image, offset, CHUNK_BYTES);
                out.write(chunk.array(), chunk.arrayOffset(), chunk.limit());
            }
        } finally {
            files.delete(temporary);
        }
    }

    /** A verified image that is not kept here. */
    public record Imported(HistoryPosition position, MetaState state) {}

    /** Reads what {@link #export} wrote, through a temporary file. Throws {@link DamagedImageException} if it is corrupt. */
    public Imported importFrom(InputStream in) throws IOException {
        Path temporary = exchanged();
        try (Incoming file = new Incoming(temporary, files.create(temporary))) {
            for (byte[] chunk = in.readNBytes(CHUNK_BYTES); chunk.length > 0; chunk = in.readNBytes(CHUNK_BYTES)) {
                file.append(ByteBuffer.wrap(chunk));
            }
            Image image = ImageFile.check(files, temporary);
            MetaState state = ImageFile.read(files, temporary);
            return new Imported(HistoryPosition.of(state, image.term(), image.index()), state);
        }
    }

    private Path exchanged() {
        return directory.resolve("backup-" + exchanges.incrementAndGet() + TEMPORARY);
    }

    /** Reads a chunk of an image for another member; empty past the end of the file. */
    public ByteBuffer readChunk(Image image, long offset, int length) throws IOException {
        ByteBuffer part = ByteBuffer.allocate(length);
        try (FileSystem.File file = files.openForRead(image.path())) {
            file.read(part, offset);
        }
        return part.flip();
    }

    /** Starts receiving another member's image. */
    public Incoming receive(long index) throws IOException {
        Path temporary = temporary(index);
        files.delete(temporary);
        return new Incoming(temporary, files.create(temporary));
    }

    private Path temporary(long index) {
        return directory.resolve(PREFIX + index + TEMPORARY);
    }

    /** Renames a complete image to its final name and deletes surplus images. */
    private synchronized Image install(Image whole) throws IOException {
        Path path = directory.resolve(PREFIX + whole.index());
        files.rename(whole.path(), path);
        files.syncDirectory(directory);
        Image named = ImageFile.describe(files, path);
        List<Image> all = new ArrayList<>(images);
        all.removeIf(image -> image.index() == named.index());
        all.add(named);
        all.sort(Comparator.comparingLong(Image::index).reversed());
        List<Image> kept = List.copyOf(all.subList(0, Math.min(KEPT, all.size())));
        images = kept;
        for (String name : files.list(directory)) {
            boolean wanted = kept.stream().anyMatch(image -> image.path().endsWith(name));
            if (!wanted && !name.endsWith(TEMPORARY)) {
                files.delete(directory.resolve(name));
            }
        }
        return named;
    }

    /** An image being received. Closing it before it is finished deletes it. */
    public final class Incoming implements AutoCloseable {
        private final Path temporary;
        private final FileSystem.File file;
        private long bytes;
        private boolean finished;

        private Incoming(Path temporary, FileSystem.File file) {
            this.temporary = temporary;
            this.file = file;
        }

        /** The bytes received so far, which is the offset of the next chunk. */
        public long bytes() {
            return bytes;
        }

        public void append(ByteBuffer part) throws IOException {
            int length = part.remaining();
            file.write(part, bytes);
            bytes += length;
        }

        /** Completes the transfer. Throws unless the image is intact and has the given index and digest. */
        public Image finish(long index, long digest) throws IOException {
            file.sync();
            Image whole = ImageFile.check(files, temporary);
            if (whole.index() != index || whole.digest() != digest) {
                throw new IOException("the image at index " + whole.index() + " has the digest "
                        + Long.toHexString(whole.digest()) + ", expected index " + index + " and digest "
                        + Long.toHexString(digest));
            }
            Image kept = install(whole);
            finished = true;
            return kept;
        }

        @Override
        public void close() throws IOException {
            file.close();
            if (!finished) {
                files.delete(temporary);
            }
        }
    }
}
