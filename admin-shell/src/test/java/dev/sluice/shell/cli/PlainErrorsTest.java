package dev.sluice.shell.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PlainErrorsTest {
    private final PlainErrors plain = new PlainErrors(List.of());

    @Test
    void aHintReplacesTheCodeAndTheRequest() {
        assertThat(plain.apply("ERROR: ERR_INVALID_PARAMETERS: rename app 'a' to 'b' [hint: app(b) already exists]"))
                .isEqualTo("ERROR: App 'b' already exists.");
        assertThat(plain.apply("WARNING: cannot check: ERR_BUSY: envs of app 'a' [hint: its load is BLS_PAUSED]"))
                .isEqualTo("WARNING: cannot check: envs of app 'a': its load is paused");
        assertThat(plain.apply("ERROR: ERR_INVALID_STATE: x [hint: can not restart bulk load for app(a)"
                        + " with status(replication::bulk_load_status::BLS_DOWNLOADING)]"))
                .isEqualTo("ERROR: Cannot resume the load of app 'a' while it is downloading.");
        assertThat(plain.apply("ERROR: load 7 ended with BLS_CANCELED, and the app is unchanged"))
                .isEqualTo("ERROR: Load 7 was canceled, and the app is unchanged.");
    }

    @Test
    void aCodeWithoutAHintBecomesTheCause() {
        assertThat(plain.apply("ERROR: ERR_ACL_DENY: drop app 'a'"))
                .startsWith("ERROR: The request (drop app 'a') failed: permission denied. Ask an administrator");
        assertThat(plain.apply("WARNING: cannot check: ERR_ACL_DENY: list apps"))
                .isEqualTo("WARNING: cannot check: permission denied: list apps");
        assertThat(plain.apply("ERROR: ERR_OF_A_LATER_RELEASE: list apps")).endsWith("failed: of a later release.");
        for (ErrorCode code : ErrorCode.values()) {
            assertThat(plain.apply("ERROR: " + code + ": list apps"))
                    .startsWith("ERROR: The request (list apps) failed: ")
                    .doesNotContain("ERR_");
        }
    }

    @Test
    void anUnreachableClusterAndAPortInUseNameTheNextStep() {
        assertThat(plain.apply("ERROR: ERR_NETWORK_FAILURE: list apps at meta servers [db1:1]: db1:1 did not answer:"
                        + " ERR_NETWORK_FAILURE: db1:1: cannot connect: finishConnect(..) failed with error(-111):"
                        + " Connection refused: db1/10.0.0.1:1; gave up after 10000 ms"))
                .isEqualTo(
                        "ERROR: The request to the meta servers [db1:1] failed: db1:1 did not answer: cannot connect:"
                                + " Connection refused; gave up after 10000 ms."
                                + " Check that the cluster is running, and that --meta or SLUICE_META names it.");
        assertThat(plain.apply("sluice: ERR_ADDRESS_ALREADY_USED: cannot listen on db1:34601:"
                        + " bind(..) failed with error(-98): Address already in use"))
                .startsWith("ERROR: Port 34601 of db1 is in use.")
                .contains("--meta-port");
    }

    @Test
    void theUsersTextAndAnUnknownOutcomeStay() {
        String rest =
                " of row 'ERR_BUSY: x [hint: y]' : 'BLS_FAILED': no reply; the request may still have been executed";
        assertThat(plain.apply("ERROR: ERR_TIMEOUT: put" + rest)).startsWith("ERROR: Put" + rest + ".");
        String line = "ERROR: ERR_BUSY.csv: line 2 is not in /data/BLS_FAILED";
        assertThat(new PlainErrors(List.of("load", "ERR_BUSY.csv")).apply(line)).isEqualTo(line);
    }
}
