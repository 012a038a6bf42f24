package dev.sluice.bulkload.s3;

import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import java.io.EOFException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.regex.Pattern;
import javax.crypto.BadPaddingException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.SdkServiceException;

/** Classifies S3 errors as transient or permanent, and builds one-line messages with advice and without secrets. */
final class S3Failures {
    private static final int MESSAGE_CHARS_MAX = 300;

    /** Error codes that are retryable regardless of the HTTP status. */
    private static final Set<String> TRANSIENT_CODES = Set.of(
            "SlowDown",
            "RequestTimeout",
            "RequestTimeoutException",
            "Throttling",
            "ThrottlingException",
            "TooManyRequests",
            "RequestLimitExceeded",
            "InternalError",
            "ServiceUnavailable",
            "OperationAborted",
            "ConditionalRequestConflict",
            "KMS.ThrottlingException",
            "KMS.KMSInternalException",
            "BadDigest",
            "XAmzContentSHA256Mismatch",
            "IncompleteBody",
            // The upload expired, or a retried commit had already succeeded. The file must be rewritten.
            "NoSuchUpload");

    private static final Set<String> CREDENTIALS_CODES = Set.of(
            "InvalidAccessKeyId",
            "SignatureDoesNotMatch",
            "InvalidToken",
            "ExpiredToken",
            "TokenRefreshRequired",
            "InvalidSecurity",
            "AuthorizationHeaderMalformed");

    /** Matches KMS error codes, KMS permissions and the words of servers without encryption, but not a file name in a message. */
    private static final Pattern ENCRYPTION =
            Pattern.compile("(?i)^HTTP \\d+ kms[.:]| kms:[a-z]|server.side encryption");

    /** TLS errors caused by damage in transit or by an overloaded server, rather than by the configuration. */
    private static final Pattern TRANSIENT_TLS =
            Pattern.compile("bad_record_mac|alert: internal_error|close_notify|Tag mismatch");

    private final S3Settings settings;
    private final HostLookups lookups;

    S3Failures(S3Settings settings, HostLookups lookups) {
        this.settings = settings;
        this.lookups = lookups;
    }

    BlockStoreException of(String path, Throwable e) {
        if (e instanceof BlockStoreException known) {
            return known;
        }
        if (e instanceof AwsServiceException answer) {
            return ofResponse(path, answer);
        }
        return ofCall(path, e);
    }

    BlockStoreException noSuchBucket(String path, @Nullable Throwable cause) {
        return permanent(
                path,
                "no such bucket '" + settings.bucket() + "' at " + settings.server()
                        + ": create it, or correct bucket=, endpoint= or region=",
                cause);
    }

    static BlockStoreException noSuchFile(String path, @Nullable Throwable cause) {
        return new BlockStoreException(Kind.NOT_FOUND, path + ": no such file", cause);
    }

    BlockStoreException transientFailure(String path, String words, @Nullable Throwable cause) {
        return new BlockStoreException(Kind.TRANSIENT, path + ": " + bucketLocation() + ": " + words, cause);
    }

    BlockStoreException permanent(String path, String words, @Nullable Throwable cause) {
        return new BlockStoreException(Kind.PERMANENT, path + ": " + words, cause);
    }

    /** Null for the responses of the container agent and of the instance metadata service. */
    private static @Nullable AwsErrorDetails details(SdkServiceException e) {
        return e instanceof AwsServiceException answer ? answer.awsErrorDetails() : null;
    }

    private static String code(SdkServiceException e) {
        AwsErrorDetails details = details(e);
        return details == null || details.errorCode() == null ? "" : details.errorCode();
    }

    private BlockStoreException ofResponse(String path, AwsServiceException e) {
        String code = code(e);
        int status = e.statusCode();
        if (code.equals("NoSuchBucket")) {
            return noSuchBucket(path, e);
        }
        // CompleteMultipartUpload can fail with HTTP status 200.
        if (isTransient(e)) {
            return transientFailure(path, serverMessage(e), e);
        }
        if (concernsEncryption(e)) {
            String message =
                    path + ": " + bucketLocation() + ": server-side encryption failed: check sse=, sse_kms_key_id="
                            + " and the permissions for the key (" + serverMessage(e) + ")";
            return status == 403
                    ? BlockStoreException.denied(message, e)
                    : new BlockStoreException(Kind.PERMANENT, message, e);
        }
        if (status == 404) {
            return noSuchFile(path, e);
        }
        Optional<String> region = regionOfBucket(e);
        boolean elsewhere = region.isPresent()
                && settings.region().filter(region.get()::equals).isEmpty();
        if (status < 400 || (elsewhere && status == 400)) {
            return permanent(
                    path,
                    "bucket '" + settings.bucket() + "' is "
                            + region.map(name -> "in region " + name + ": set region=" + name)
                                    .orElse("in another region or at another endpoint: correct region= or endpoint=")
                            + " (" + serverMessage(e) + ")",
                    e);
        }
        if (CREDENTIALS_CODES.contains(code)) {
            return permanent(
                    path,
                    settings.server() + " rejected the credentials for bucket '" + settings.bucket() + "': correct "
                            + credentialsLocation() + " (" + serverMessage(e) + ")",
                    e);
        }
        if (code.equals("RequestTimeTooSkewed")) {
            return permanent(
                    path,
                    bucketLocation() + ": clock skew: correct the clock of this machine (" + serverMessage(e) + ")",
                    e);
        }
        if (status == 401 || status == 403) {
            String remedy = settings.vended().isPresent()
                    ? settings.vended().get().adviceIfDenied()
                    : "allow the credentials from " + credentialsLocation() + " to list, read and write under "
                            + settings.describe("");
            return BlockStoreException.denied(
                    path + ": " + bucketLocation() + ": access denied: " + remedy + " (" + serverMessage(e) + ")", e);
        }
        return permanent(path, bucketLocation() + ": the request was rejected (" + serverMessage(e) + ")", e);
    }

    private static boolean concernsEncryption(AwsServiceException e) {
        return ENCRYPTION.matcher(serverMessage(e)).find();
    }

    static boolean isTransient(SdkServiceException e) {
        return TRANSIENT_CODES.contains(code(e)) || e.isThrottlingException() || isTransient(e.statusCode());
    }

    private static boolean isTransient(int status) {
        return status < 300
                || status == 408
                || status == 409
                || status == 425
                || status == 429
                || (status >= 500 && status != 501 && status != 505);
    }

    private static Optional<String> regionOfBucket(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null || details.sdkHttpResponse() == null
                ? Optional.empty()
                : details.sdkHttpResponse()
                        .firstMatchingHeader("x-amz-bucket-region")
                        .map(S3Failures::oneLine);
    }

    private BlockStoreException ofCall(String path, Throwable e) {
        BlockStoreException own = find(e, BlockStoreException.class);
        if (own != null) {
            return own;
        }
        S3Credentials.MissingException missing = find(e, S3Credentials.MissingException.class);
        if (missing != null) {
            return ofCredentials(path, missing);
        }
        UnknownHostException host = find(e, UnknownHostException.class);
        if (host != null) {
            String words = "unknown host " + oneLine(String.valueOf(host.getMessage()))
                    + (lookups.hasResolved()
                            ? ": the name resolved earlier, so check the DNS service of this machine"
                            : ": correct endpoint= or region=, or the DNS configuration of this machine");
            return transientFailure(path, words, e);
        }
        StallGuard.StalledException stalled = find(e, StallGuard.StalledException.class);
        if (stalled != null) {
            return transientFailure(path, String.valueOf(stalled.getMessage()), e);
        }
        SSLException tls = find(e, SSLException.class);
        if (tls != null
                && !TRANSIENT_TLS.matcher(String.valueOf(tls.getMessage())).find()
                && find(tls, BadPaddingException.class) == null
                && find(tls, EOFException.class) == null
                && find(tls, SocketException.class) == null
                && find(tls, SocketTimeoutException.class) == null) {
            return permanent(
                    path,
                    bucketLocation()
                            + ": cannot establish a trusted TLS connection: renew or trust the server's certificate, or correct"
                            + " endpoint= (" + oneLine(String.valueOf(tls.getMessage())) + ")",
                    e);
        }
        if (find(e, SocketTimeoutException.class) != null || find(e, CancellationException.class) != null) {
            return transientFailure(path, "no response within " + settings.timeoutMs() + " ms", e);
        }
        if (find(e, AbortedException.class) != null || find(e, InterruptedException.class) != null) {
            return transientFailure(path, "interrupted", e);
        }
        if (find(e, InterruptedIOException.class) != null) {
            return transientFailure(
                    path,
                    "none of the " + settings.connectionsMax() + " connections became free within "
                            + settings.connectionWaitMs() + " ms",
                    e);
        }
        return transientFailure(path, oneLine(rootCauseMessage(e)), e);
    }

    /** Classifies a credentials failure. Roles and single sign-on depend on a remote service, which can fail transiently. */
    private BlockStoreException ofCredentials(String path, S3Credentials.MissingException e) {
        String words = "no credentials for bucket '" + settings.bucket() + "': ";
        SdkServiceException answer = find(e, SdkServiceException.class);
        if (answer != null) {
            String description = words + "the credentials service rejected the request (" + serverMessage(answer) + ")";
            return e.isTransient()
                    ? new BlockStoreException(Kind.TRANSIENT, path + ": " + description, e)
                    : permanent(path, description + ": correct the role or token of " + credentialsLocation(), e);
        }
        NoSuchFileException file = find(e, NoSuchFileException.class);
        if (file != null) {
            // Single sign-on caches its token in a JSON file.
            String advice = file.getFile().endsWith(".json") ? ": log in with aws sso login" : "";
            return permanent(path, words + "file " + oneLine(file.getFile()) + " does not exist" + advice, e);
        }
        AccessDeniedException unreadable = find(e, AccessDeniedException.class);
        if (unreadable != null) {
            return permanent(path, words + "no permission to read " + oneLine(unreadable.getFile()), e);
        }
        if (e.isTransient()) {
            return new BlockStoreException(
                    Kind.TRANSIENT,
                    path + ": " + words + "the credentials service is not responding (" + oneLine(rootCauseMessage(e))
                            + ")",
                    e);
        }
        return permanent(path, words + adviceOnCredentials(), e);
    }

    private String bucketLocation() {
        return "s3://" + settings.bucket()
                + settings.endpoint().map(uri -> " at " + uri).orElse("");
    }

    private String credentialsLocation() {
        if (settings.vended().isPresent()) {
            return "the catalog's storage configuration";
        }
        return settings.credentialsFile()
                        .map(file -> "credentials_file=" + file)
                        .orElse("the environment or ~/.aws")
                + settings.profile().map(name -> ", profile " + name).orElse("");
    }

    private String adviceOnCredentials() {
        return settings.credentialsFile()
                .map(file -> "put aws_access_key_id and aws_secret_access_key under ["
                        + settings.profile().orElse("default") + "] into " + file)
                .orElse("set credentials_file=<file>, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the"
                        + " environment, or write ~/.aws/credentials"
                        + settings.profile()
                                .map(name -> " with a section [" + name + "]")
                                .orElse(""));
    }

    /** Formats the status, error code and message that the server returned. */
    private static String serverMessage(SdkServiceException e) {
        StringBuilder words = new StringBuilder("HTTP ").append(e.statusCode());
        String code = code(e);
        if (!code.isEmpty() && !code.equals(Integer.toString(e.statusCode()))) {
            words.append(' ').append(code);
        }
        AwsErrorDetails details = details(e);
        String message = details == null ? null : details.errorMessage();
        if (message != null && !message.isBlank() && !message.equals(code)) {
            words.append(": ").append(message);
        }
        return oneLine(words.toString());
    }

    /** Returns the root cause's message. The SDK's wrapper messages are the same for every call. */
    @SuppressWarnings("ReferenceEquality")
    private static String rootCauseMessage(Throwable e) {
        Throwable last = e;
        while (last.getCause() != null && last.getCause() != last) {
            last = last.getCause();
        }
        String message = last.getMessage();
        return message == null || message.isBlank() ? last.getClass().getSimpleName() : message;
    }

    private static String oneLine(String text) {
        String line = text.replaceAll("[\\p{Cntrl}\\s]+", " ").trim();
        return line.length() > MESSAGE_CHARS_MAX ? line.substring(0, MESSAGE_CHARS_MAX) + "…" : line;
    }

    static <T extends Throwable> @Nullable T find(Throwable e, Class<T> type) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (type.isInstance(cause)) {
                return type.cast(cause);
            }
        }
        return null;
    }
}
