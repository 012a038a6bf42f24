package dev.sluice.bulkload.input.text;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdIOException;
import com.github.luben.zstd.ZstdInputStream;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.tukaani.xz.MemoryLimitException;
import org.tukaani.xz.XZInputStream;

/** The compression of an input, detected from its magic bytes. Concatenated compressed streams are read to the end. */
public enum InputCompression {
    NONE("", ""),
    GZIP(".gz", "\u001f\u008b"),
    ZSTD(".zst", "(\u00b5/\u00fd"),
    BZIP2(".bz2", "BZh"),
    XZ(".xz", "\u00fd7zXZ\u0000");

    /** The decompression memory limit. A file compressed with {@code xz -9} needs 65 MiB. */
    private static final int XZ_KIB_MAX = 100 * 1024;

    /** The default limit of the zstd library and command, which {@code zstd --long} and {@code --ultra -22} stay within. */
    private static final int ZSTD_WINDOW_LOG_MAX = 27;

    /** A skippable zstd frame, with which pzstd begins its files, has these bytes after a first byte of 0x50 to 0x5f. */
    private static final String ZSTD_SKIPPABLE = "*M\u0018";

    private static final String BZIP2_BLOCK = "1AY&SY";
    /** The end-of-stream marker, which takes the place of the first block in an empty file. */
    private static final String BZIP2_END = "\u0017rE8P\u0090";

    private static final int BZIP2_MAGIC_BYTES = 10;

    public static final int MAGIC_BYTES_MAX = BZIP2_MAGIC_BYTES;

    private final String end;
    private final String magic;

    InputCompression(String end, String magic) {
        this.end = end;
        this.magic = magic;
    }

    /** Strips the compression extensions from a file name. */
    public static String withoutExtension(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        for (InputCompression packing : values()) {
            if (packing != NONE && lower.endsWith(packing.end)) {
                return withoutExtension(name.substring(0, name.length() - packing.end.length()));
            }
        }
        return name;
    }

    /** Detects the compression without consuming any bytes. */
    public static InputCompression of(BufferedInputStream in) throws IOException {
        String first = BinarySignatures.head(in);
        for (InputCompression packing : values()) {
            if (packing != NONE && first.startsWith(packing.magic)) {
                return packing == BZIP2 && !isBzip2(first) ? NONE : packing;
            }
        }
        return first.startsWith(ZSTD_SKIPPABLE, 1) && first.charAt(0) >> 4 == 5 ? ZSTD : NONE;
    }

    /** Whether a whole file ends within the magic bytes of a compression, so that {@link #of} would take it for text. */
    public static boolean endsWithinMagic(byte[] content) {
        String text = new String(content, StandardCharsets.ISO_8859_1);
        return text.startsWith(BZIP2.magic)
                ? text.length() < BZIP2_MAGIC_BYTES
                : Arrays.stream(values()).anyMatch(packing -> packing.magic.startsWith(text));
    }

    /** Explains a decompression failure if its cause is a memory limit, and not the data. */
    static Optional<String> exceededLimit(IOException failure) {
        if (failure instanceof MemoryLimitException xz) {
            return Optional.of(
                    "its xz dictionary needs " + (xz.getMemoryNeeded() + 1023) / 1024 + " MiB, above the limit of "
                            + XZ_KIB_MAX / 1024
                            + " MiB: recompress it with xz -9 or less, or pipe it in: xz -dc FILE | sluice fileset build - --format=FORMAT");
        }
        if (failure instanceof ZstdIOException zstd && zstd.getErrorCode() == Zstd.errFrameParameterWindowTooLarge()) {
            return Optional.of("its zstd window is above the limit of " + (1 << (ZSTD_WINDOW_LOG_MAX - 20))
                    + " MiB: recompress it with --long=" + ZSTD_WINDOW_LOG_MAX
                    + " or less, or pipe it in: zstd -dc --long=31 FILE | sluice fileset build - --format=FORMAT");
        }
        return Optional.empty();
    }

    private static boolean isBzip2(String first) {
        String block = first.substring(0, Math.min(first.length(), BZIP2_MAGIC_BYTES));
        return block.endsWith(BZIP2_BLOCK) || block.endsWith(BZIP2_END);
    }

    InputStream decompress(BufferedInputStream in) throws IOException {
        return switch (this) {
            case NONE -> in;
            case GZIP -> new GzipMembers(in);
            case ZSTD -> new ZstdInputStream(in, RecyclingBufferPool.INSTANCE).setLongMax(ZSTD_WINDOW_LOG_MAX);
            case BZIP2 -> new BZip2CompressorInputStream(in, true);
            case XZ -> new XZInputStream(in, XZ_KIB_MAX);
        };
    }
}
