package dev.sluice.bulkload.lake;

import dev.sluice.bulkload.input.remote.StoreFileSystem;
import io.delta.kernel.defaults.engine.fileio.FileIO;
import io.delta.kernel.defaults.engine.fileio.InputFile;
import io.delta.kernel.defaults.engine.fileio.OutputFile;
import io.delta.kernel.defaults.engine.fileio.SeekableInputStream;
import io.delta.kernel.internal.util.Utils;
import io.delta.kernel.utils.CloseableIterator;
import io.delta.kernel.utils.FileStatus;
import java.io.DataInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ReadOnlyFileSystemException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lets Delta Kernel read a table's files. */
record DeltaFileIo(TableFiles files) implements FileIO {
    /** Where Kernel sees the table. Kernel converts paths to URIs and back, which not every directory name survives. */
    static final String ROOT = "/.delta-table";

    @Override
    public CloseableIterator<FileStatus> listFrom(String first) throws IOException {
        String directory = first.substring(0, first.lastIndexOf('/') + 1);
        List<FileStatus> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(files.resolve(directory))) {
            for (Path entry : entries) {
                String name = String.valueOf(entry.getFileName());
                // Writers rename their temporary files at any time, and remove expired commits.
                if (Character.isDigit(name.charAt(0)) && (directory + name).compareTo(first) >= 0) {
                    long size = StoreFileSystem.isRemote(entry)
                            ? Files.size(entry)
                            : entry.toFile().length();
                    found.add(FileStatus.of(directory + name, size, 0));
                }
            }
        }
        found.sort(Comparator.comparing(FileStatus::getPath));
        return Utils.toCloseableIterator(found.iterator());
    }

    @Override
    public FileStatus getFileStatus(String path) throws IOException {
        return FileStatus.of(path, Files.size(resolve(path)), 0);
    }

    @Override
    public String resolvePath(String path) {
        return path;
    }

    @Override
    public InputFile newInputFile(String path, long size) {
        return new InputFile() {
            @Override
            public long length() throws IOException {
                return Files.size(resolve(path));
            }

            @Override
            public String path() {
                return path;
            }

            @Override
            public SeekableInputStream newStream() throws IOException {
                if (path.endsWith(".json") && length() == 0) {
                    throw new IOException(
                            path + " is empty: restore this commit, or choose an earlier version with --snapshot");
                }
                return new Content(files.open(resolve(path)));
            }
        };
    }

    @Override
    public Optional<String> getConf(String key) {
        return Optional.empty();
    }

    @Override
    public boolean mkdirs(String path) {
        throw new ReadOnlyFileSystemException();
    }

    @Override
    public OutputFile newOutputFile(String path) {
        throw new ReadOnlyFileSystemException();
    }

    @Override
    public boolean delete(String path) {
        throw new ReadOnlyFileSystemException();
    }

    @Override
    public void copyFileAtomically(String from, String to, boolean overwrites) {
        throw new ReadOnlyFileSystemException();
    }

    private Path resolve(String path) throws IOException {
        // This optional hint is the only file that a commit overwrites.
        // It may name a checkpoint that is newer than the listing, which is complete anyway.
        if (path.endsWith("/_last_checkpoint")) {
            throw new FileNotFoundException(path);
        }
        return files.resolve(path);
    }

    private static final class Content extends SeekableInputStream {
        private final SeekableFile file;

        Content(SeekableFile file) {
            this.file = file;
        }

        @Override
        public void readFully(byte[] target, int offset, int length) throws IOException {
            new DataInputStream(file).readFully(target, offset, length);
        }

        @Override
        public long getPos() {
            return file.position();
        }

        @Override
        public void seek(long position) {
            file.seek(position);
        }

        @Override
        public int read() throws IOException {
            return file.read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return file.read(target, offset, length);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
