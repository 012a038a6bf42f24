package dev.sluice.replica.node;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.disk.DataDirectory;
import dev.sluice.replica.disk.MountPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the data directories whose disk is missing, before anything is written to them. An unmounted disk leaves an empty directory on the
 * root file system, which looks like a new disk, so an operator has to confirm a replacement with a file in that directory.
 */
public final class MissingDisks {
    static final String CONFIRMATION = "confirm-replacement";

    private static final Logger LOG = LoggerFactory.getLogger(MissingDisks.class);

    private MissingDisks() {}

    /** Returns the directories that must not be used, each with the cause and the remedy. Writes nothing. */
    public static Map<DataDirectory, String> find(FileSystem files, List<DataDirectory> wanted, MountPoints mounts) {
        Map<DataDirectory, String> causes = new LinkedHashMap<>();
        List<DataDirectory> empty = new ArrayList<>();
        Set<String> known = new HashSet<>();
        Set<String> present = new HashSet<>();
        Set<String> usedPaths = new HashSet<>();
        for (DataDirectory directory : wanted) {
            try {
                mounts.findUnmounted(files, directory.path())
                        .ifPresent(mount -> causes.put(directory, "no disk is mounted at " + mount));
                JsonNode identity = NodeIdentity.readIfIntact(files, directory.path());
                if (identity != null) {
                    present.add(identity.path("directory").asText());
                    identity.path("directories").forEach(id -> known.add(id.asText()));
                    identity.path("paths").forEach(path -> usedPaths.add(path.asText()));
                } else if (NodeIdentity.isBlank(files, directory.path())) {
                    empty.add(directory);
                }
            } catch (IOException e) {
                LOG.debug("Cannot inspect {}; opening the directory reports the error", directory, e);
            }
        }
        for (DataDirectory directory : empty) {
            // Formats before 8 record no paths, so any empty directory may stand for the missing disk.
            boolean wasUsed =
                    usedPaths.isEmpty() || usedPaths.contains(directory.path().toString());
            if (wasUsed && !present.containsAll(known)) {
                causes.putIfAbsent(directory, "it is empty, and a disk that this server has used is missing");
            }
        }
        causes.keySet().removeIf(directory -> files.exists(directory.path().resolve(CONFIRMATION)));
        causes.replaceAll((directory, cause) -> cause + ". Mount the disk and restart the server. To use the directory"
                + " without its former data, run this as the server's user and restart the server: "
                + confirmCommand(directory.path()));
        return causes;
    }

    static String confirmCommand(Path directory) {
        return "mkdir -p " + quoted(directory) + " && touch " + quoted(directory.resolve(CONFIRMATION));
    }

    private static String quoted(Path path) {
        String text = path.toString();
        return text.matches("[\\w/.-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
