package dev.sluice.bulkload.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.LoadGoal;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadOrderTest {
    private static final HostPort SELF = new HostPort("n1", 1);

    /** A replica may defer the MD5 check only if some member runs the full checks. */
    @ParameterizedTest
    @CsvSource({
        "full,     n1, full,     true",
        "full,     n2, size,     true",
        "full,     ,   full,     true",
        "checksum, n1, checksum, false",
        "checksum, n2, checksum, false",
        "size,     n2, size,     false",
        "size,     ,   size,     false"
    })
    void aReplicaChecksWhatNoOtherDoes(
            String verify, @Nullable String verifier, String verifyHere, boolean isCheckedInFull) {
        HostPort named = verifier == null ? null : new HostPort(verifier, 1);
        LoadOrder order = new LoadOrder(
                5,
                LoadGoal.DOWNLOAD,
                "p",
                "0",
                "3",
                LoadMode.MERGE.getValue(),
                0,
                1,
                verify,
                named,
                0,
                true,
                KeepFrom.UNSPECIFIED,
                List.of());

        LoadOrder own = order.forMember(SELF);

        assertThat(own.verify()).isEqualTo(verifyHere);
        assertThat(own.isCheckedInFull()).isEqualTo(isCheckedInFull);
    }
}
