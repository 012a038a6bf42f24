package dev.sluice.bulkload.lake;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ReadOnlyFileSystemException;
import java.util.Map;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.io.OutputFile;
import org.apache.iceberg.io.SeekableInputStream;

/** Lets Iceberg's library read a table's files. */
record IcebergFileIo(TableFiles files) implements FileIO {
    @Override
    public InputFile newInputFile(String location) {
        return new Input(files, unchecked(() -> files.resolve(location)), location);
    }

    @Override
    public Map<String, String> properties() {
        return Map.of();
    }

    @Override
    public OutputFile newOutputFile(String location) {
        throw new ReadOnlyFileSystemException();
    }

    @Override
    public void deleteFile(String location) {
        throw new ReadOnlyFileSystemException();
    }

    private static <T> T unchecked(Failures.Reading<T> reading) {
        try {
            return reading.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    record Input(TableFiles files, Path path, String location) implements InputFile {
        @Override
        public long getLength() {
            return unchecked(() -> Files.size(path));
        }

        @Override
        public SeekableInputStream newStream() {
            return new Content(unchecked(() -> files.open(path)));
        }

        @Override
        public boolean exists() {
            return !Files.notExists(path);
        }
    }

    private static final class Content extends SeekableInputStream {
        private final SeekableFile file;

        Content(SeekableFile file) {
            this.file = file;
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
