package dev.sluice.bulkload.store;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * A store and path opened without a configuration section, from a local directory or a URI such as {@code s3://bucket/sets} or {@code
 * hdfs://namenode:8020/sets}.
 *
 * @param store the caller must close it
 * @param path path within the store
 */
public record StorePlace(BlockStore store, String path) implements AutoCloseable {
    /**
     * Opens the store that a URI or path names. Throws {@link IllegalArgumentException} if the text is invalid or the store type is not
     * installed.
     *
     * @param args store arguments as in a {@code [block_service.<name>]} section, added to those derived from the URI
     */
    public static StorePlace open(String text, List<String> args) throws BlockStoreException {
        return open(text, args, UnaryOperator.identity());
    }

    static StorePlace open(String text, List<String> args, UnaryOperator<BlockStoreType> adapter)
            throws BlockStoreException {
        if (!text.contains("://") && !text.startsWith("file:")) {
            return directory(Path.of(text), args);
        }
        URI uri = parseUri(text);
        if ("file".equals(uri.getScheme())) {
            if (uri.getPath() == null
                    || (uri.getAuthority() != null && !uri.getAuthority().equals("localhost"))) {
                throw new IllegalArgumentException(text + ": expected file:///<absolute path>, or a path");
            }
            return directory(Path.of(uri.getPath()), args);
        }
        Map<String, BlockStoreType> types = new TreeMap<>();
        ServiceLoader.load(BlockStoreType.class).forEach(type -> types.put(type.scheme(), type));
        BlockStoreType type = types.get(uri.getScheme());
        if (type == null) {
            throw new IllegalArgumentException(text + ": no store of scheme '" + uri.getScheme() + "' is installed;"
                    + " available: file" + (types.isEmpty() ? "" : " and " + String.join(", ", types.keySet()))
                    + StorePlugins.remedy(String.valueOf(uri.getScheme())));
        }
        return new StorePlace(
                PatientStore.open(adapter.apply(type), type.serviceOf(uri, BlockService.joinEscaped(args))),
                uri.getPath());
    }

    /** Throws {@link IllegalArgumentException} if the text is not the URI of a directory. Hadoop's {@code s3a} becomes {@code s3}. */
    public static URI parseUri(String text) {
        Optional<String> unsupported = StorePlugins.findUnsupported(text);
        if (unsupported.isPresent()) {
            throw new IllegalArgumentException(unsupported.get());
        }
        URI uri;
        try {
            // Servers take a location literally, so a space must work without encoding here too.
            uri = new URI(text.replace(" ", "%20").replaceFirst("^s3a://", "s3://"));
        } catch (URISyntaxException e) {
            // Omit the URI from the message, because it may contain a password.
            throw new IllegalArgumentException("invalid URI at character " + e.getIndex() + ": " + e.getReason());
        }
        if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw new IllegalArgumentException(
                    "a URI must not have a query or fragment: write %3F for '?' and %23 for '#' in its path");
        }
        return uri;
    }

    private static StorePlace directory(Path directory, List<String> args) throws BlockStoreException {
        if (!args.stream().allMatch(StorePolicy::isRetryArgument)) {
            throw new IllegalArgumentException(directory + ": a directory takes no arguments, given: " + args);
        }
        return new StorePlace(
                PatientStore.open(
                        new LocalBlockStore.Type(),
                        new BlockService(directory.toString(), LocalBlockStore.Type.NAME, args)),
                directory.toAbsolutePath().normalize().toString());
    }

    @Override
    public void close() {
        store.close();
    }
}
