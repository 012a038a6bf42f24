package dev.sluice.common.http;

import dev.sluice.common.command.JsonText;
import java.util.Map;

/**
 * An HTTP response.
 *
 * @param headers headers in addition to the standard ones
 */
public record HttpAnswer(int status, String contentType, String body, Map<String, String> headers) {
    private static final String TEXT = "text/plain; charset=utf-8";

    public HttpAnswer {
        headers = Map.copyOf(headers);
    }

    public static HttpAnswer text(String body) {
        return new HttpAnswer(200, TEXT, body, Map.of());
    }

    /** Single-line JSON, sent as {@code text/plain} for compatibility with Pegasus. */
    public static HttpAnswer json(Object value) {
        return text(JsonText.compact(value) + "\n");
    }

    /** A 200 response with the given content type. */
    public static HttpAnswer of(String contentType, String body) {
        return new HttpAnswer(200, contentType, body, Map.of());
    }

    public static HttpAnswer badRequest(String reason) {
        return new HttpAnswer(400, TEXT, reason, Map.of());
    }

    public static HttpAnswer notFound(String reason) {
        return new HttpAnswer(404, TEXT, reason, Map.of());
    }

    /** The 403 response to a possible cross-site request forgery. */
    static HttpAnswer ofForeignPage() {
        return new HttpAnswer(
                403,
                TEXT,
                "a page of another server asks for a change, or may do so: expected a tool such as curl, or a page of this server",
                Map.of());
    }

    /** An error response with the given status. */
    public static HttpAnswer failure(int status, String reason) {
        return new HttpAnswer(status, TEXT, reason, Map.of());
    }

    /** A temporary redirect (307). */
    public static HttpAnswer redirect(String location) {
        return new HttpAnswer(307, TEXT, "", Map.of("Location", location));
    }
}
