package dev.sluice.common.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests when a server warns at startup that it is open to everyone. */
class OpennessTest {
    private static final TlsPort WITHOUT_CERTIFICATES = new TlsPort(null, true, true, false);
    private static final TlsPort WITH_CERTIFICATES = new TlsPort(null, true, true, true);
    private static final AccessRules RULES = new AccessRules(true, Set.of(), Set.of(), Set.of(), Set.of(), false, 10);

    @Test
    void onlyAddressesThatOthersReachAreOpen() {
        assertThat(Openness.isOpen("127.0.0.1", TlsPort.OFF, AccessRules.OFF)).isFalse();
        assertThat(Openness.isOpen("127.8.0.1", TlsPort.OFF, AccessRules.OFF)).isFalse();
        assertThat(Openness.isOpen("10.0.0.5", TlsPort.OFF, AccessRules.OFF)).isTrue();
        assertThat(Openness.isOpen("0.0.0.0", TlsPort.OFF, AccessRules.OFF)).isTrue();
    }

    @Test
    void certificatesOrAccessControlCloseThem() {
        assertThat(Openness.isOpen("10.0.0.5", WITHOUT_CERTIFICATES, AccessRules.OFF))
                .isTrue();
        assertThat(Openness.isOpen("10.0.0.5", WITH_CERTIFICATES, AccessRules.OFF))
                .isFalse();
        assertThat(Openness.isOpen("10.0.0.5", TlsPort.OFF, RULES)).isFalse();
    }
}
