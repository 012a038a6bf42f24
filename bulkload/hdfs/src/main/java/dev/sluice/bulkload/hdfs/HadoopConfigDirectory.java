package dev.sluice.bulkload.hdfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds and reads Hadoop's configuration directory. Hadoop's launcher puts it on the class path; its libraries never look for it. */
final class HadoopConfigDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(HadoopConfigDirectory.class);
    private static final String VARIABLE = "HADOOP_CONF_DIR";

    /** The last file has the trust store for a key server. */
    private static final List<String> FILES = List.of("core-site.xml", "hdfs-site.xml", "ssl-client.xml");

    private HadoopConfigDirectory() {}

    /** A missing directory is no error, because the variable may be meant for other programs. */
    static Optional<Path> inEnvironment(Map<String, String> environment) {
        String value = environment.getOrDefault(VARIABLE, "");
        if (value.isEmpty()) {
            return Optional.empty();
        }
        if (!Files.isDirectory(Path.of(value))) {
            LOG.warn("{}={} is not a directory and is ignored", VARIABLE, value);
            return Optional.empty();
        }
        return Optional.of(Path.of(value));
    }

    /** Returns Hadoop's defaults with the directory's settings. Throws {@link IllegalArgumentException} for an unreadable file. */
    static Configuration read(Optional<Path> directory) {
        Configuration configuration = new Configuration();
        directory.ifPresent(found ->
                FILES.stream().map(found::resolve).filter(Files::exists).forEach(file -> add(configuration, file)));
        return configuration;
    }

    private static void add(Configuration configuration, Path file) {
        configuration.addResource(new org.apache.hadoop.fs.Path(file.toUri()));
        try {
            // Forces Hadoop to parse the file now.
            var _ = configuration.size();
        } catch (RuntimeException e) {
            String reason = String.valueOf(e.getMessage()).replaceAll("\\s+", " ");
            throw new IllegalArgumentException(file + ": cannot read the Hadoop configuration: " + reason, e);
        }
    }
}
