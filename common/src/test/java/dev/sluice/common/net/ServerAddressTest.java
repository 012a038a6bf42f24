package dev.sluice.common.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.common.HostPort;
import dev.sluice.common.config.Config;
import dev.sluice.common.config.ConfigException;
import dev.sluice.common.config.ConfigSchema;
import dev.sluice.common.config.Option;
import dev.sluice.common.config.Options;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerAddressTest {
    private static final Map<String, List<String>> RECORDS = Map.of(
            "one", List.of("127.0.0.2"),
            "moved", List.of("127.0.0.3"),
            "debian", List.of("127.0.1.1"),
            "both", List.of("127.0.1.1", "::1", "203.0.113.5"),
            "remote", List.of("203.0.113.9"),
            "many", List.of("127.0.0.3", "127.0.0.2"),
            "six", List.of("::1"));
    private static final HostNames NAMES = new HostNames(
            name -> {
                List<String> found = RECORDS.get(name);
                if (found == null) {
                    throw new UnknownHostException(name);
                }
                return found.stream().map(HostNames::literal).toList();
            },
            InetAddress::getHostAddress);

    public static final class Declared {
        public static final Option<String> HOST =
                Options.string("server", "host").defaultValue("").doc("Host.");
        public static final Option<String> LISTEN =
                Options.string("server", "listen_host").defaultValue("").doc("Listening address.");
        public static final Option<List<String>> LIST =
                Options.list("server", "server_list").defaultValue(List.of()).doc("Meta servers.");

        private Declared() {}
    }

    @Test
    void namesResolveToTheAddressesThatIdentifyServers() {
        ServerAddress address = address("one", "", "moved:1,127.0.0.9:2");

        assertThat(address.ip()).isEqualTo("127.0.0.2").isEqualTo(address.listenIp());
        assertThat(address.warnings()).isEmpty();
        assertThat(address.asListed(new HostPort("127.0.0.3", 1))).hasToString("moved:1");
        assertThat(address("both", "0.0.0.0", "remote:1"))
                .extracting(ServerAddress::ip, ServerAddress::listenIp)
                .containsExactly("203.0.113.5", "0.0.0.0");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            0.0.0.0 | one:1    | listen_host = 0.0.0.0
            typo    | one:1    | 'typo' does not resolve
            many    | one:1    | several addresses, [127.0.0.2, 127.0.0.3]
            six     | one:1    | only the IPv6 address ::1
            ::      | one:1    | need an IPv4 address
            one:80  | one:1    | without a port
            debian  | remote:1 | resolves to 127.0.1.1: the meta server remote:1 is on another machine
            """)
    void unusableHostsAreRefused(String host, String list, String message) {
        assertThatThrownBy(() -> address(host, "", list))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("[server] host")
                .hasMessageContaining(message);
    }

    @Test
    void unknownMetaServersAndAnExplicitLoopbackAddressAreWarnings() {
        assertThat(address("debian", "", "one:1,typo:1").warnings())
                .singleElement()
                .asString()
                .contains("server_list", "'typo' does not resolve");
        assertThat(address("127.0.0.1", "", "remote:1").warnings())
                .singleElement()
                .asString()
                .contains("loopback");
    }

    @Test
    void listeningOnlyOnAnotherAddressIsAWarning() {
        assertThat(address("one", "moved", "one:1").warnings())
                .singleElement()
                .asString()
                .contains("advertises 127.0.0.2", "listens only on 127.0.0.3");
        assertThat(address("one", "127.0.0.2", "one:1").warnings()).isEmpty();
        assertThat(address("one", "0.0.0.0", "one:1").warnings()).isEmpty();
    }

    @Test
    void aChangedAddressIsNoticed(@TempDir Path directory) throws IOException {
        AddressFile.write(directory, address("127.0.0.2", "", "one:1"));

        assertThat(hasChanged(directory, "one")).isFalse();
        assertThat(hasChanged(directory, "127.0.0.3")).isTrue();
        assertThat(hasChanged(directory, "moved")).isTrue();

        Path file = directory.resolve("address");
        Files.writeString(file, Files.readString(file).replace("127.0.0.2", "127.0.0.6"));
        assertThat(hasChanged(directory, "one")).isFalse();
    }

    private static boolean hasChanged(Path directory, String host) {
        return AddressFile.hasChanged(directory, address(host, "", "one:1"));
    }

    private static ServerAddress address(String host, String listen, String list) {
        Config config = Config.of(
                ConfigSchema.of(Declared.class),
                Map.of("server.host", host, "server.listen_host", listen, "server.server_list", list));
        return ServerAddress.of(config, Declared.HOST, Declared.LISTEN, Declared.LIST, NAMES);
    }
}
