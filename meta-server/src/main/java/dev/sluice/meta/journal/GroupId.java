package dev.sluice.meta.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.HostPort;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Which group a journal is of. All have the same name, but for a group that was begun anew by what was left of another: those that
 * were given up must not find it.
 */
final class GroupId {
    private static final String FILE = "group";
    private static final String LEFT = ".left";
    /** Names a group that was replaced, and who is in the one that there is now. Earlier releases pass over it. */
    private static final String REPLACED = "replaced";

    private static final UUID FIRST = UUID.nameUUIDFromBytes("sluice-meta".getBytes(UTF_8));

    private GroupId() {}

    /** Of the journal in that directory. */
    static RaftGroupId of(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        return RaftGroupId.valueOf(
                Files.exists(file)
                        ? UUID.fromString(Files.readString(file, UTF_8).strip())
                        : FIRST);
    }

    /** For a server that runs with its journal closed: a corrupt file counts as none. {@link JournalCheck} reports it. */
    static RaftGroupId ofUnchecked(Path directory) throws IOException {
        try {
            return of(directory);
        } catch (IllegalArgumentException | CharacterCodingException e) {
            return RaftGroupId.valueOf(FIRST);
        }
    }

    static void note(Path directory, String group) throws IOException {
        SmallFile.write(directory.resolve(FILE), UUID.fromString(group) + "\n");
    }

    /** The group of the journal in that directory is no more: these are in the one that has replaced it. */
    static void noteReplaced(Path directory, List<HostPort> successors) throws IOException {
        String addresses = successors.stream().map(HostPort::toString).collect(Collectors.joining(","));
        SmallFile.write(directory.resolve(REPLACED), of(directory).getUuid() + " " + addresses + "\n");
    }

    /** Who has replaced the group of the journal in that directory; nobody if it is still the one. */
    static List<HostPort> replacedBy(Path directory) throws IOException {
        Path file = directory.resolve(REPLACED);
        if (!Files.exists(file)) {
            return List.of();
        }
        String[] words = Files.readString(file, UTF_8).strip().split(" ", 2);
        // A note of a group that this member is in no more means nothing.
        return words.length == 2 && words[0].equals(of(directory).getUuid().toString())
                ? Arrays.stream(words[1].split(",")).map(HostPort::parse).toList()
                : List.of();
    }

    /** Ratis would open the logs of all groups that it finds. */
    static void setOthersAside(Path directory, RaftGroupId own) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        List<Path> others;
        try (Stream<Path> files = Files.list(directory)) {
            others = files.filter(Files::isDirectory)
                    .filter(path -> path.getFileName().toString().matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"))
                    .filter(path -> !path.endsWith(own.getUuid().toString()))
                    .toList();
        }
        for (Path other : others) {
            Files.move(other, other.resolveSibling(other.getFileName() + LEFT));
        }
    }
}
