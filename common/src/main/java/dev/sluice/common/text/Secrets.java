package dev.sluice.common.text;

import java.util.regex.Pattern;

/** Finds credentials that a user has put into a URI or an argument, so that they are neither logged nor stored. */
public final class Secrets {
    /** A password may contain slashes, as AWS secret keys do. {@code host:8020/user@REALM} is a port and a path, except in S3. */
    private static final Pattern USER_INFO = Pattern.compile(
            "(?i)(?<=[a-z0-9]:/{1,2})"
                    + "(?:[^\\s/:\\[]{0,512}:(?:(?<=s3[an]?://[^\\s/:]{0,128}:)|(?!\\d{2,5}/))\\S{0,4096}|(?<=//)[^\\s/]{1,4096})@");

    /** A query parameter or an argument, such as {@code X-Amz-Signature=} or {@code secret_key=}, but not a directory name. */
    private static final Pattern NAMED_VALUE = Pattern.compile("(?i)(?<![\\w./-])([\\w.-]{0,64}"
            + "(?:secret|(?:secret|access|api)[._-]?key|password|token|signature|credential)(?:=['\"]?|\": ?\")|sig=)"
            + "(?:(?<=['\"])[^'\"\n]+|[^\\s&'\"\\\\]+)");

    private static final Pattern QUERY = Pattern.compile("(://[^\\s?]{0,2048}\\?)[\\w.-]{1,64}=[^\\s'\"]*");

    private Secrets() {}

    /** Replaces every credential, and the query of every URI, with {@code ***}. */
    public static String redact(String text) {
        String safe = text.indexOf('@') < 0 ? text : USER_INFO.matcher(text).replaceAll("***@");
        return safe.indexOf('=') < 0 && !safe.contains("\":")
                ? safe
                : NAMED_VALUE.matcher(QUERY.matcher(safe).replaceAll("$1***")).replaceAll("$1***");
    }

    public static boolean areIn(String text) {
        return !redact(text).equals(text);
    }
}
