package dev.sluice.integration.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Simulates machines on a switch with network namespaces, which have their own addresses and can reach only each other. The bridge has its
 * own namespace too, so the host's network is not modified.
 *
 * <p>Each namespace is kept alive by a holder process that exits when its standard input closes, so nothing is left behind even if this
 * process is killed.
 */
final class NetworkNamespaces implements AutoCloseable {
    private static final Path HOST = Path.of("/proc/self/ns/net");
    private static final long COMMAND_S_MAX = 20;

    /** The first process holds the switch's namespace, and the others those of the machines. */
    private final List<Process> holders = new ArrayList<>();

    private NetworkNamespaces() {}

    /** Returns why namespaces cannot be created on this host, or an empty string if they can. */
    static String obstacle() {
        try (NetworkNamespaces probe = start(1)) {
            probe.unplug(0);
            return "";
        } catch (IOException e) {
            return "network namespaces on a bridge cannot be made here (root and iproute2 are needed): "
                    + e.getMessage();
        }
    }

    /** Starts {@code count} connected machines. */
    static NetworkNamespaces start(int count) throws IOException {
        NetworkNamespaces machines = new NetworkNamespaces();
        try {
            machines.hold();
            machines.in(0, "ip", "link", "add", "switch", "type", "bridge", "forward_delay", "0", "stp_state", "0");
            machines.in(0, "ip", "link", "set", "switch", "up");
            for (int i = 0; i < count; i++) {
                machines.add(i);
            }
            return machines;
        } catch (IOException | RuntimeException e) {
            machines.close();
            throw e;
        }
    }

    /** Returns the address of the machine with the given zero-based index. */
    String address(int machine) {
        return "10.77.0." + (machine + 1);
    }

    /** Returns the command prefix that runs a command on the machine. */
    List<String> within(int machine) {
        return enter(holders.get(machine + 1));
    }

    /** Partitions the machine from the others. Packets are dropped silently. */
    void unplug(int machine) throws IOException {
        in(0, "ip", "link", "set", port(machine), "nomaster");
    }

    /** Reconnects the machine. */
    void plug(int machine) throws IOException {
        in(0, "ip", "link", "set", port(machine), "master", "switch");
    }

    @Override
    public void close() {
        holders.forEach(Process::destroyForcibly);
        holders.clear();
    }

    private void add(int machine) throws IOException {
        Process holder = hold();
        int at = holders.size() - 1;
        String pid = Long.toString(holder.pid());
        in(0, "ip", "link", "add", port(machine), "type", "veth", "peer", "name", "eth0", "netns", pid);
        in(0, "ip", "link", "set", port(machine), "master", "switch", "up");
        in(at, "ip", "address", "add", address(machine) + "/24", "dev", "eth0");
        in(at, "ip", "link", "set", "eth0", "up");
        in(at, "ip", "link", "set", "lo", "up");
    }

    private static String port(int machine) {
        return "port" + (machine + 1);
    }

    private Process hold() throws IOException {
        Process holder = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo held; exec cat")
                .redirectErrorStream(true)
                .start();
        holders.add(holder);
        String printed = holder.inputReader(UTF_8).readLine();
        if (!"held".equals(printed)) {
            throw new IOException("unshare --net: " + printed);
        }
        // Make sure that later commands can never affect the host's namespace.
        Path namespace = Path.of("/proc/" + holder.pid() + "/ns/net");
        if (Files.readSymbolicLink(namespace).equals(Files.readSymbolicLink(HOST))) {
            throw new IOException("unshare --net made no namespace of its own");
        }
        return holder;
    }

    private static List<String> enter(Process holder) {
        return List.of("nsenter", "--target", Long.toString(holder.pid()), "--net", "--");
    }

    private void in(int holder, String... command) throws IOException {
        List<String> words = new ArrayList<>(enter(holders.get(holder)));
        words.addAll(List.of(command));
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        try {
            String printed = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
            if (!process.waitFor(COMMAND_S_MAX, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException(String.join(" ", command) + ": " + printed);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted at " + String.join(" ", command), e);
        } finally {
            process.destroyForcibly();
        }
    }
}
