package dev.sluice.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests when a server warns at startup that it is open to everyone. */
class OpenAccessWarningTest {
    private static final ServerTlsMode WITHOUT_CERTIFICATES = new ServerTlsMode(null, true, true, false);
    private static final ServerTlsMode WITH_CERTIFICATES = new ServerTlsMode(null, true, true, true);
    private static final AccessRules RULES =
            new AccessRules(true, Set.of(), Set.of(), Set.of(), Set.of(), false, false, 10);

    @Test
    void onlyAddressesThatOthersReachAreOpen() {
        assertThat(OpenAccessWarning.isOpen("127.0.0.1", ServerTlsMode.OFF, AccessRules.OFF))
                .isFalse();
        assertThat(OpenAccessWarning.isOpen("127.8.0.1", ServerTlsMode.OFF, AccessRules.OFF))
                .isFalse();
        assertThat(OpenAccessWarning.isOpen("10.0.0.5", ServerTlsMode.OFF, AccessRules.OFF))
                .isTrue();
        assertThat(OpenAccessWarning.isOpen("0.0.0.0", ServerTlsMode.OFF, AccessRules.OFF))
                .isTrue();
    }

    @Test
    void certificatesOrAccessControlCloseThem() {
        assertThat(OpenAccessWarning.isOpen("10.0.0.5", WITHOUT_CERTIFICATES, AccessRules.OFF))
                .isTrue();
        assertThat(OpenAccessWarning.isOpen("10.0.0.5", WITH_CERTIFICATES, AccessRules.OFF))
                .isFalse();
        assertThat(OpenAccessWarning.isOpen("10.0.0.5", ServerTlsMode.OFF, RULES))
                .isFalse();
    }
}
