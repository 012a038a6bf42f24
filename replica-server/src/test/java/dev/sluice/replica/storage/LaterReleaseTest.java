package dev.sluice.replica.storage;

import static dev.sluice.replica.driver.OneNode.DISK1;
import static dev.sluice.replica.driver.OneNode.OTHER;
import static dev.sluice.replica.driver.OneNode.SELF;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.driver.OneNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A downgraded server leaves the data of the newer release untouched until it is upgraded again. */
class LaterReleaseTest {
    private static final Gpid P = new Gpid(1, 0);
    private static final Path REPLICA = DISK1.path().resolve("1.0");
    private static final byte[] KEY = {0, 1, 'k'};

    private OneNode node;

    @BeforeEach
    void write() throws IOException {
        node = new OneNode(DISK1);
        node.sendDirective(P, 1, SELF, List.of());
        assertThat(node.put(P, KEY, new byte[12]).isOk()).isTrue();
    }

    @Test
    void aLogOfALaterReleaseIsNotRelearned() throws IOException {
        Path segment = REPLICA.resolve("log")
                .resolve(node.files.list(REPLICA.resolve("log")).get(0));
        setVersion(segment, 8, ByteBuffer.allocate(4).putInt(2).flip());
        assertIsLeftAlone("log format 2, but this release reads only up to 1");

        setVersion(segment, 8, ByteBuffer.allocate(4).putInt(1).flip());
        assertIsBack();
    }

    @Test
    void aReplicaOfALaterReleaseIsNotOverwritten() throws IOException {
        Path file = REPLICA.resolve("replica.json");
        String json = new String(ReplicaDirectory.readAll(node.files, file), UTF_8);
        int place = json.indexOf('1', json.indexOf("format_version"));
        setVersion(file, place, ByteBuffer.wrap(new byte[] {'2'}));
        assertIsLeftAlone("replica format 2, but this release reads only up to 1");

        setVersion(file, place, ByteBuffer.wrap(new byte[] {'1'}));
        assertIsBack();
    }

    private void setVersion(Path path, int place, ByteBuffer version) throws IOException {
        try (FileSystem.File file = node.files.open(path)) {
            file.write(version, place);
            file.sync();
        }
        node.restart(false, false, DISK1);
    }

    private void assertIsLeftAlone(String reason) {
        node.sendDirective(P, 2, OTHER, List.of(), SELF);
        node.time.advance(OneNode.DAMAGED_MS * 2);
        assertThat(node.report(P).getMessage()).contains(reason);
        assertThat(node.replicas.find(P)).isNull();
    }

    private void assertIsBack() {
        node.sendDirective(P, 3, SELF, List.of());
        assertThat(node.replica(P).rows().get(KEY)).isEqualTo(new byte[12]);
    }
}
