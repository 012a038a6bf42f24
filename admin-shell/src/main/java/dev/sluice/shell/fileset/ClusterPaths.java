package dev.sluice.shell.fileset;

import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.StorePlace;
import dev.sluice.bulkload.store.StorePolicy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Converts between the user's directories and URIs, and the cluster's places: absolute paths, and URIs without percent-encoding. */
public final class ClusterPaths {
    private ClusterPaths() {}

    public static boolean isUri(String text) {
        return text.contains("://") || text.startsWith("file:");
    }

    /** Throws {@link IllegalArgumentException} for an invalid URI. */
    public static String of(String given) {
        if (!isUri(given)) {
            return Path.of(given).toAbsolutePath().normalize().toString();
        }
        URI uri = StorePlace.parseUri(given);
        if (uri.getPath() == null || String.valueOf(uri.getRawAuthority()).contains("@")) {
            throw new IllegalArgumentException(
                    "expected a URI with a path and without user information, such as s3://<bucket>/<path>");
        }
        String authority = Objects.requireNonNullElse(uri.getAuthority(), "");
        boolean isLocal = "file".equals(uri.getScheme()) && (authority.isEmpty() || authority.equals("localhost"));
        return isLocal ? of(uri.getPath()) : uri.getScheme() + "://" + authority + uri.getPath();
    }

    /** Opens a place. The user's store arguments override those that the cluster suggests. */
    public static StorePlace open(String place, List<String> suggested, List<String> given) throws BlockStoreException {
        int scheme = place.indexOf("://");
        if (scheme < 0) {
            return StorePlace.open(
                    place, given.stream().filter(StorePolicy::isRetryArgument).toList());
        }
        int path = (place + "/").indexOf('/', scheme + "://".length());
        String encoded = URLEncoder.encode(place.substring(path), StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("%2F", "/");
        return StorePlace.open(place.substring(0, path) + encoded, override(suggested, given));
    }

    static List<String> override(List<String> defaults, List<String> given) {
        List<String> args = new ArrayList<>(defaults);
        args.removeIf(arg -> arg.contains("=")
                && given.stream().anyMatch(own -> own.startsWith(arg.substring(0, arg.indexOf('=') + 1))));
        args.addAll(given);
        return args;
    }

    public static String below(String directory, String name) {
        return directory.isEmpty() || directory.endsWith("/") ? directory + name : directory + "/" + name;
    }
}
