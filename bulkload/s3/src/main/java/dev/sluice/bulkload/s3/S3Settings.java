package dev.sluice.bulkload.s3;

import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.StorePath;
import dev.sluice.bulkload.store.VendedCredentials;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parsed arguments of an S3 store, which {@link S3BlockStoreType} documents.
 *
 * @param prefix the key prefix of all paths, without leading or trailing slash; may be empty
 * @param timeoutMs how long a request may make no progress
 * @param partBytes the part size of multipart uploads
 * @param sse the server-side encryption of new objects; empty for the bucket's default
 */
record S3Settings(
        String bucket,
        String prefix,
        Optional<String> region,
        Optional<URI> endpoint,
        boolean pathStyle,
        Optional<Path> credentialsFile,
        Optional<String> profile,
        int timeoutMs,
        int connectionsMax,
        int partBytes,
        Optional<String> sse,
        Optional<String> sseKmsKeyId,
        Optional<VendedCredentials> vended) {
    static final int PART_BYTES_MIN = 5 * 1024 * 1024;
    private static final int PART_BYTES_MAX = 1024 * 1024 * 1024;
    private static final int PART_BYTES_DEFAULT = 16 * 1024 * 1024;
    private static final int TIMEOUT_MS_DEFAULT = 30_000;
    private static final int CONNECTIONS_DEFAULT = 128;
    private static final int CONNECTIONS_MAX = 10_000;

    private static final List<String> KEYS = List.of(
            "bucket",
            "prefix",
            "region",
            "endpoint",
            "path_style",
            "credentials_file",
            "profile",
            "timeout_ms",
            "connections_max",
            "part_bytes",
            "sse",
            "sse_kms_key_id");
    private static final Pattern SSE = Pattern.compile("AES256|aws:kms|aws:kms:dsse");
    private static final Pattern KMS_KEY = Pattern.compile("\\p{Graph}{1,2048}");
    private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{1,254}");
    private static final Pattern REGION = Pattern.compile("[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?");

    /** Parses the arguments. Throws {@link IllegalArgumentException} naming the section, the argument and the expected value. */
    static S3Settings of(BlockService service, Optional<VendedCredentials> vended) {
        Arguments args = Arguments.parse(service);
        Optional<URI> endpoint = args.endpoint();
        Optional<String> kmsKey = args.matching("sse_kms_key_id", KMS_KEY, "the id, ARN or alias of a KMS key");
        return new S3Settings(
                args.bucket(),
                args.prefix(),
                args.matching("region", REGION, "the name of a region, such as eu-central-1"),
                endpoint,
                args.flag("path_style", endpoint.isPresent()),
                args.file("credentials_file"),
                args.text("profile"),
                args.number("timeout_ms", TIMEOUT_MS_DEFAULT, 1, Integer.MAX_VALUE),
                args.number("connections_max", CONNECTIONS_DEFAULT, 1, CONNECTIONS_MAX),
                args.number("part_bytes", PART_BYTES_DEFAULT, PART_BYTES_MIN, PART_BYTES_MAX),
                args.sse(kmsKey.isPresent()),
                kmsKey,
                vended);
    }

    /** Returns the path as an {@code s3://} URI. */
    String describe(String path) {
        StringBuilder text = new StringBuilder("s3://").append(bucket);
        for (String part : new String[] {prefix, path.startsWith("/") ? path.substring(1) : path}) {
            if (!part.isEmpty()) {
                text.append('/').append(part);
            }
        }
        return text.toString();
    }

    /** Returns the timeout for acquiring a pooled connection. */
    int connectionWaitMs() {
        return Math.max(1, timeoutMs / 2);
    }

    /** Returns for how many timeouts a server may be silent while it copies or assembles an object: one per part. */
    long timeoutsToCopy(long bytes) {
        return (bytes + partBytes - 1) / partBytes;
    }

    /** Returns the server's name for error messages. */
    String server() {
        return endpoint.map(URI::toString).orElse("AWS");
    }

    /** The key-value arguments of one configuration section. */
    private record Arguments(String section, Map<String, String> values) {
        static Arguments parse(BlockService service) {
            String section = "[block_service." + service.name() + "] args";
            Map<String, String> values = new TreeMap<>();
            for (int i = 0; i < service.args().size(); i++) {
                String word = service.args().get(i);
                int equals = word.indexOf('=');
                String key = equals < 0 ? "" : word.substring(0, equals);
                // Never echo an unrecognized argument's value: it may be a secret.
                if (equals < 0) {
                    throw new IllegalArgumentException(section + ": argument " + (i + 1)
                            + " has no '=', expected <key>=<value> with a key of " + KEYS);
                }
                if (!KEYS.contains(key)) {
                    throw new IllegalArgumentException(section + ": unknown key '" + key + "', expected one of " + KEYS
                            + "; put secrets in the file named by credentials_file");
                }
                if (values.put(key, word.substring(equals + 1)) != null) {
                    throw new IllegalArgumentException(section + ": " + key + " is given twice, expected once");
                }
            }
            return new Arguments(section, values);
        }

        String bucket() {
            return matching("bucket", BUCKET, "the name of a bucket, without s3:// and without a path")
                    .orElseThrow(() -> new IllegalArgumentException(section + ": no bucket, expected bucket=<name>"));
        }

        String prefix() {
            String value = values.getOrDefault("prefix", "");
            String inner = value.endsWith("/") ? value.substring(0, value.length() - 1) : value;
            try {
                return StorePath.parse(inner).text();
            } catch (BlockStoreException e) {
                throw refused("prefix", value, "a directory path, such as loads/daily", e);
            }
        }

        Optional<URI> endpoint() {
            Optional<String> value = text("endpoint");
            if (value.isEmpty()) {
                return Optional.empty();
            }
            String expected = "a URL such as https://s3.example.com:9000";
            if (value.get().contains("@")) {
                throw new IllegalArgumentException(section + ": endpoint contains user information, expected "
                        + expected + " and credentials_file=<file>");
            }
            try {
                URI uri = new URI(value.get());
                boolean http = "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
                if (!http || uri.getHost() == null || uri.getRawQuery() != null || uri.getRawFragment() != null) {
                    throw refused("endpoint", value.get(), expected, null);
                }
                return Optional.of(uri);
            } catch (URISyntaxException e) {
                throw refused("endpoint", value.get(), expected, e);
            }
        }

        Optional<String> sse(boolean hasKmsKey) {
            Optional<String> sse = matching("sse", SSE, "AES256, aws:kms or aws:kms:dsse");
            if (!hasKmsKey) {
                return sse;
            }
            if (sse.equals(Optional.of("AES256"))) {
                throw refused("sse", "AES256", "aws:kms or aws:kms:dsse, because sse_kms_key_id is given", null);
            }
            return Optional.of(sse.orElse("aws:kms"));
        }

        Optional<String> matching(String key, Pattern pattern, String expected) {
            Optional<String> value = Optional.ofNullable(values.get(key));
            if (value.isPresent() && !pattern.matcher(value.get()).matches()) {
                throw refused(key, value.get(), expected, null);
            }
            return value;
        }

        Optional<String> text(String key) {
            Optional<String> value = Optional.ofNullable(values.get(key));
            if (value.isPresent() && value.get().isEmpty()) {
                throw refused(key, "", "a value", null);
            }
            return value;
        }

        Optional<Path> file(String key) {
            Optional<String> value = text(key);
            if (value.isEmpty()) {
                return Optional.empty();
            }
            String expected = "a file that this process can read";
            try {
                Path file = Path.of(value.get());
                if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                    throw refused(key, value.get(), expected, null);
                }
                return Optional.of(file);
            } catch (InvalidPathException e) {
                throw refused(key, value.get(), expected, e);
            }
        }

        boolean flag(String key, boolean otherwise) {
            String value = values.getOrDefault(key, Boolean.toString(otherwise));
            if (!value.equals("true") && !value.equals("false")) {
                throw refused(key, value, "true or false", null);
            }
            return value.equals("true");
        }

        int number(String key, int otherwise, int min, int max) {
            String value = values.get(key);
            if (value == null) {
                return otherwise;
            }
            String expected = "an integer from " + min + " to " + max;
            try {
                int number = Integer.parseInt(value);
                if (number < min || number > max) {
                    throw refused(key, value, expected, null);
                }
                return number;
            } catch (NumberFormatException e) {
                throw refused(key, value, expected, e);
            }
        }

        private IllegalArgumentException refused(String key, String value, String expected, @Nullable Exception cause) {
            return new IllegalArgumentException(
                    section + ": " + key + "=" + value + " is invalid, expected " + expected, cause);
        }
    }
}
