package dev.sluice.bulkload.store;

import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps new files below a <em>group directory</em> readable for its group, whatever the umask. Such a directory is set-group-ID, readable
 * for its group and closed to other users, like mode 2750.
 *
 * <p>The files get read permission for everyone, and the group directory alone restricts access. Group permissions would not suffice:
 * when an owner outside the group changes a directory's mode, Linux clears its set-group-ID bit, so its files get another group.
 */
@Internal
public final class GroupAccess {
    private static final Logger LOG = LoggerFactory.getLogger(GroupAccess.class);
    private static final int GROUP_DIRECTORY = 02050;
    private static final int GROUP = 0070;
    private static final int OTHERS = 0007;

    private GroupAccess() {}

    /** Like {@link Files#createDirectories}, for a directory that may come to hold file sets. */
    public static Path createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            if (Files.notExists(parent)) {
                createDirectories(parent);
            }
            try {
                grant(Files.createDirectories(directory));
            } catch (FileAlreadyExistsException e) {
                // The JDK also reports this for a directory that it has failed to inspect.
                if (!Files.readAttributes(directory, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                        .isDirectory()) {
                    throw e;
                }
            }
        }
        return directory;
    }

    /** Takes a file or directory that this process has just created. Changes nothing outside a group directory. */
    static void grant(Path created) {
        try {
            int mode = attribute(created, "mode") & 07777;
            int wanted = Files.isDirectory(created) ? 0055 : 0044;
            int missing = wanted & ~mode;
            if (missing == 0) {
                return;
            }
            for (Path at = created.toRealPath().getParent(); at != null; at = at.getParent()) {
                if ((attribute(at, "mode") & (GROUP_DIRECTORY | OTHERS)) == GROUP_DIRECTORY) {
                    if ((missing & GROUP) != 0 || attribute(created, "gid") != attribute(at, "gid")) {
                        Files.setAttribute(created, "unix:mode", mode | wanted);
                    }
                    return;
                }
            }
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("Cannot adjust the mode of {}; a reader that is denied reports the mode", created, e);
        }
    }

    /** Explains a denied access by the deepest part of the path that this process can see; empty if there is none. */
    static String explainDenial(Path path) {
        for (Path at = path; at != null; at = at.getParent()) {
            try {
                PosixFileAttributes found = Files.readAttributes(at, PosixFileAttributes.class);
                return " for user " + System.getProperty("user.name") + ": " + at + " has mode "
                        + PosixFilePermissions.toString(found.permissions()) + " and owner "
                        + found.owner().getName() + ":" + found.group().getName()
                        + "; change its mode or owner, and check the umask of the program that created it";
            } catch (IOException | UnsupportedOperationException e) {
                LOG.debug("Cannot inspect {}, so trying its parent", at, e);
            }
        }
        return "";
    }

    private static int attribute(Path path, String name) throws IOException {
        return (int) Files.getAttribute(path, "unix:" + name);
    }
}
