package dev.sluice.bulkload.lake;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ReadOnlyFileSystemException;
import java.util.Arrays;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.file.DataFileConstants;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.io.OutputFile;
import org.apache.iceberg.io.SeekableInputStream;

/** Lets Iceberg's library read a table's manifests and manifest lists. */
record IcebergFileIo(TableFiles files) implements FileIO {
    @Override
    public InputFile newInputFile(String location) {
        return new Input(files, unchecked(() -> requireComplete(files.resolve(location))), location);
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

    /** Avro takes a truncated block for the end of the file. A complete file ends with the marker that ends its header. */
    private Path requireComplete(Path avro) throws IOException {
        try (SeekableFile file = files.open(avro)) {
            BinaryDecoder header = DecoderFactory.get().directBinaryDecoder(file, null);
            header.skipFixed(DataFileConstants.MAGIC.length);
            GenericDatumReader.skip(Schema.createMap(Schema.create(Schema.Type.BYTES)), header);
            byte[] marker = new byte[DataFileConstants.SYNC_SIZE];
            header.readFixed(marker);
            file.seek(Files.size(avro) - marker.length);
            if (!Arrays.equals(marker, file.readNBytes(marker.length))) {
                throw new EOFException("the last block is incomplete");
            }
            return avro;
        } catch (EOFException e) {
            throw new IOException(avro + " is truncated, and must be restored", e);
        }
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
