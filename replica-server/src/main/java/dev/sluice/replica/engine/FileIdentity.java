package dev.sluice.replica.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;

/**
 * Checks whether an SST file records its RocksDB session id and original file number. The block cache keys blocks by these two and the
 * offset, so blocks of files without them, such as those written by RocksDB 6.6, would collide.
 */
final class FileIdentity {
    /** The properties are at the end of the file, followed only by a few dozen bytes that locate them. */
    private static final int TAIL_BYTES = 16 << 10;
    /** Suffixes of the property names, because prefix compression may omit their beginnings. */
    private static final String SESSION = "session.identity";

    private static final String NUMBER = "riginal.file.number";

    private FileIdentity() {}

    /** True if the file has both; may be false for a file with uncommonly long properties. */
    static boolean isIn(Path file) throws IOException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            long length = in.length();
            byte[] tail = new byte[(int) Math.min(TAIL_BYTES, length)];
            in.seek(length - tail.length);
            in.readFully(tail);
            String text = new String(tail, ISO_8859_1);
            return text.contains(SESSION) && text.contains(NUMBER);
        }
    }
}
