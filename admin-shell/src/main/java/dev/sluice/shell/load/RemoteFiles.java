package dev.sluice.shell.load;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.input.RowReaders;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.StorePlace;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Downloads the input files that are named by a URI, because the readers and the fingerprint read a file repeatedly. */
final class RemoteFiles implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final Path temporary;
    private final RunConsole terminal;
    private final Map<Path, String> origins = new HashMap<>();
    private @Nullable DownloadDirectory directory;

    RemoteFiles(Path temporary, RunConsole terminal) {
        this.temporary = temporary;
        this.terminal = terminal;
    }

    /** Returns the local copy of a file; null if there is no such file, so that the place may be a file set. */
    @Nullable
    Path fetch(String uri, StorePlace place) throws IOException, StoppedException {
        Patience patience = new Patience(place.store(), terminal.stop());
        if (patience.call(() -> findSize(place)).isEmpty()) {
            requireNotRows(uri, place.path(), patience.call(() -> place.store().list(place.path())));
            return null;
        }
        if (directory == null) {
            directory = new DownloadDirectory(temporary);
        }
        // The copy keeps its name, which tells its format.
        Path copy = Files.createDirectory(directory.path().resolve(Integer.toString(origins.size() + 1)))
                .resolve(Path.of(place.path()).getFileName());
        try {
            patience.run(() -> download(uri, place.store(), place.path(), copy));
        } catch (BlockStoreException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(
                    "cannot download " + uri + " to " + temporary + " (" + e.getMessage()
                            + "): use --temp to choose a directory with enough disk space",
                    e);
        }
        terminal.stop().throwIfStopped();
        origins.put(copy, uri);
        return copy;
    }

    /** The name of an input file that is the same in every run. */
    String nameOf(Path file) {
        return origins.getOrDefault(file, file.toAbsolutePath().normalize().toString());
    }

    private static OptionalLong findSize(StorePlace place) throws BlockStoreException {
        if (place.path().isEmpty() || place.path().endsWith("/")) {
            return OptionalLong.empty();
        }
        try {
            long size = place.store().size(place.path());
            // Some tools mark a directory with an empty object.
            return size == 0 && !place.store().list(place.path()).isEmpty()
                    ? OptionalLong.empty()
                    : OptionalLong.of(size);
        } catch (BlockStoreException e) {
            // Stores differ in the error that they give for a directory.
            if (e.kind() == Kind.NOT_FOUND
                    || (e.kind() == Kind.PERMANENT
                            && !place.store().list(place.path()).isEmpty())) {
                return OptionalLong.empty();
            }
            throw e;
        }
    }

    private static void requireNotRows(String uri, String path, List<String> entries) throws IOException {
        if (entries.isEmpty() && hasFormat(path)) {
            throw new IOException(uri + ": no such file");
        }
        if (!entries.contains(FileSetLocation.INFO_NAME) && entries.stream().anyMatch(RemoteFiles::hasFormat)) {
            throw new IOException(
                    uri + ": is a directory, but not a file set: name each of its files, or copy it to this"
                            + " machine and load the copy");
        }
    }

    private static boolean hasFormat(String name) {
        return Path.of(name).getFileName() != null && RowReaders.hasFormatInName(Path.of(name));
    }

    /** Every attempt starts over, so that the copy never mixes two versions of the file. Returns early if the run is stopped. */
    private void download(String uri, BlockStore store, String path, Path copy) throws IOException {
        long size = store.size(path);
        long copied = 0;
        // The extra byte reveals a file that was just replaced by a longer one.
        try (InputStream in = store.open(path, 0, size + 1);
                OutputStream out = Files.newOutputStream(copy)) {
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                if (terminal.stop().isStopped()) {
                    return;
                }
                out.write(buffer, 0, read);
                copied += read;
                terminal.showBytes("downloading " + uri, copied);
            }
        }
        if (copied != size) {
            throw new BlockStoreException(
                    Kind.TRANSIENT, uri + ": the store reported " + size + " bytes but returned " + copied);
        }
    }

    @Override
    public void close() throws IOException {
        if (directory != null) {
            directory.close();
        }
    }
}
