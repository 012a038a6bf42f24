package dev.sluice.shell.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class StartRecordTest {
    @Test
    void aFingerprintWithLocalizedDigitsStillIdentifiesItsInput() throws IOException {
        StartRecord record = new StartRecord("42-0a1b/7-ff", "local", "sets", 1, 2, 3, 4, 0L);
        String stored = new String(MarkerJson.write(record), UTF_8).replace("42-0a1b/7", "\u0664\u0662-0a1b/\u06f7");

        assertThat(MarkerJson.read(stored.getBytes(UTF_8), StartRecord.class)).isEqualTo(record);
    }
}
