package dev.sluice.bulkload.input;

import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.input.text.InputCompression;
import dev.sluice.bulkload.store.FileFaults;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** What the names in an input directory say about its writer. */
final class InputNames {
    private static final String DOWNLOAD_SUFFIX =
            "_?\\.(?:tmp|part|(?:\\w{8}\\.)?partial|filepart|crdownload|g[sz]tmp|inprogress)";

    /** A data file that is being downloaded. Only upper case tells the AWS CLI's random suffix from a date or a checksum. */
    private static final String DOWNLOAD = "[^._].*\\.(?i:csv|tsv|txt|json|jsonl|ndjson|geojson|parquet|gz|zst|bz2|xz)"
            + "(?:" + DOWNLOAD_SUFFIX + "|\\.(?=.*[A-F])\\p{XDigit}{8})";

    /** Spark's, Hive's and S3A's job directories, and files that are being copied or downloaded. */
    private static final Pattern UNFINISHED = Pattern.compile(
            "\\.spark-staging-.*|\\.hive-staging.*|__magic.*|\\.distcp\\.tmp\\..*|.*\\._COPYING_|" + DOWNLOAD);

    /** Names that may be temporary. The one group that matches is the final name. */
    private static final Pattern COPY = Pattern.compile(String.join(
            "|",
            // rsync and openrsync
            "\\.([^._].*)\\.(?![0-9]+$|[a-z]{10}|backup|schema|sha[0-9]{3}|md5sum)(?:\\p{Alnum}{6}|\\p{Alnum}{10}|tmp|part|partial)",
            "\\.azDownload-.{36}-(.+)",
            "(.+)\\._COPYING_",
            "([^._].*?)" + DOWNLOAD_SUFFIX,
            // The AWS CLI, and s5cmd
            "([^._].*)\\.(?![0-9]+$)\\p{XDigit}{8}",
            "([^._].*\\.[a-z]+)[0-9]{9,10}"));

    /** Where rsync keeps files with --delay-updates, and by convention with --partial-dir. */
    private static final Set<String> COPY_DIRECTORIES = Set.of(".~tmp~", ".rsync-partial");

    private static final Pattern METADATA = Pattern.compile(
            "_SUCCESS|_(common_|spark_)?metadata|_(started|committed)(_\\w+)?|\\..*\\.crc|\\.DS_Store|\\._.*|\\.git.*");

    /** rsync's six random characters spell a word or a number in one case of ten. */
    private static final Pattern WORD = Pattern.compile(".*\\.(?=\\w{6,10}$)(?!partial$)(\\w[a-z0-9]*|[A-Z0-9]+)");

    private static final Pattern ATTEMPT = Pattern.compile("[0-9]+|_attempt.*");

    /** A part of a UUID, a decimal or hexadecimal number, or the suffix that {@code split} gives. */
    private static final Pattern NUMBER = Pattern.compile("[0-9a-f]{4,}|[a-f]*[0-9][0-9a-f]*|(?<=^x|[-_.])[a-z]{2}$");

    private InputNames() {}

    static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    static boolean isHidden(Path entry) {
        String name = name(entry);
        return name.startsWith(".")
                || (name.startsWith("_") && !(StoreFileSystem.isPartitionName(name) && FileFaults.isDirectory(entry)));
    }

    /** Whether a hidden entry is known to hold no rows. */
    static boolean isMetadata(Path entry) {
        return METADATA.matcher(name(entry)).matches();
    }

    /** Whether the hidden name of a possible copy may as well be that of a marker, such as {@code .part-0.csv.loaded}. */
    static boolean mayBeMarker(Path file) {
        return name(file).startsWith(".") && WORD.matcher(name(file)).matches();
    }

    /** Whether a hidden directory is one in which a known tool keeps unfinished files. */
    static boolean isWorkDirectory(Path entry) {
        return COPY_DIRECTORIES.contains(name(entry)) || name(entry).equals("_temporary");
    }

    /** Whether a directory has the name that a build gives its own, which {@code --temp} may put inside the input. */
    static boolean isOfBuild(Path directory) {
        return name(directory).matches("sluice-(load|build)-.*[0-9].*");
    }

    /** Whether the entry exists only until its job has finished. */
    static boolean isUnfinished(Path entry) {
        return UNFINISHED.matcher(name(entry)).matches()
                || (name(entry.resolveSibling("")).equals("_temporary")
                        && ATTEMPT.matcher(name(entry)).matches());
    }

    /** Whether the appearance of the entry shows that a job has started. */
    static boolean isSignOfJob(Path entry) {
        return isUnfinished(entry) || name(entry).startsWith("_started");
    }

    /** Returns the path that a temporary file gets when its copy ends. */
    static Optional<Path> findTargetOfCopy(Path file) {
        Path parent = file.getParent();
        if (parent != null && COPY_DIRECTORIES.contains(name(parent))) {
            return Optional.of(parent.resolveSibling(file.getFileName()));
        }
        Matcher copy = COPY.matcher(name(file));
        return copy.matches()
                ? IntStream.rangeClosed(1, copy.groupCount())
                        .mapToObj(copy::group)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .map(file::resolveSibling)
                : Optional.empty();
    }

    /** What the parts of one export have in common: the extension of their format or compression, or else their names without the numbers. */
    static String kind(Path file) {
        String name = name(file);
        return hasDataExtension(file)
                ? name.substring(name.lastIndexOf('.'))
                : NUMBER.matcher(name).replaceAll("#");
    }

    static boolean hasDataExtension(Path file) {
        return RowReaders.hasFormatInName(file)
                || !InputCompression.withoutExtension(name(file)).equals(name(file));
    }
}
