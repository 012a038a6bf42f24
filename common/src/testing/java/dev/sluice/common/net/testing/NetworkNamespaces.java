package dev.sluice.common.net.testing;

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
public final class NetworkNamespaces implements AutoCloseable {
    private static final Path HOST = Path.of("/proc/self/ns/net");
    private static final long COMMAND_S_MAX = 20;

    /** The first process holds the switch's namespace, and the others those of the machines. */
    private final List<Process> holders = new ArrayList<>();

    private NetworkNamespaces() {}

    /** Returns why namespaces cannot be created on this host, or an empty string if they can. */
    public static String obstacle() {
        try (NetworkNamespaces probe = start(1)) {
            probe.unplug(0);
            return "";
        } catch (IOException e) {
            return "network namespaces on a bridge cannot be made here (root and iproute2 are needed): "
                    + e.getMessage();
        }
    }

    /** Starts {@code count} connected machines. */
    public static NetworkNamespaces start(int count) throws IOException {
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
    public String address(int machine) {
        return "10.77.0." + (machine + 1);
    }

    /** Returns the command prefix that runs a command on the machine. */
    public List<String> within(int machine) {
        return enter(holders.get(machine + 1));
    }

    /** Partitions the machine from the others. Packets are dropped silently. */
    public void unplug(int machine) throws IOException {
        in(0, "ip", "link", "set", port(machine), "nomaster");
    }

    /** Reconnects the machine. */
    public void plug(int machine) throws IOException {
        in(0, "ip", "link", "set", port(machine), "master", "switch");
    }

    /** Replaces the switch's filter. It silently drops the packets that match any of these nftables expressions. */
    public void drop(List<String> matches) throws IOException {
        StringBuilder script = new StringBuilder(
                "add table bridge faults; add chain bridge faults passing { type filter hook forward priority 0; }; flush chain bridge faults passing");
        matches.forEach(match ->
                script.append("; add rule bridge faults passing ").append(match).append(" drop"));
        in(0, "nft", script.toString());
    }

    /** Limits the rate at which the machine sends. Its queue holds the packets of 200 ms. */
    public void limit(int machine, int megabitsPerSecond) throws IOException {
        in(
                machine + 1,
                ("tc qdisc replace dev eth0 root tbf rate " + megabitsPerSecond + "mbit burst 32k latency 200ms")
                        .split(" "));
    }

    /** Connects this process to the switch. It must run in a new namespace, as under {@code unshare --net}. */
    public void connectThisProcess() throws IOException {
        if (!run(List.of("ip", "-oneline", "address")).isEmpty()) {
            throw new IOException("this process has a network already: start it with 'unshare --net'");
        }
        String pid = Long.toString(ProcessHandle.current().pid());
        in(0, "ip", "link", "add", "clients", "type", "veth", "peer", "name", "eth0", "netns", pid);
        in(0, "ip", "link", "set", "clients", "master", "switch", "up");
        run(List.of("ip", "address", "add", "10.77.0.254/24", "dev", "eth0"));
        run(List.of("ip", "link", "set", "eth0", "gso_max_segs", "1", "up"));
        run(List.of("ip", "link", "set", "lo", "up"));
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
        // Without segmentation offload, the switch sees packets of their real size.
        in(at, "ip", "link", "set", "eth0", "gso_max_segs", "1", "up");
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
        run(words);
    }

    private static String run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String printed = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
            if (!process.waitFor(COMMAND_S_MAX, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException(String.join(" ", command) + ": " + printed);
            }
            return printed;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted at " + String.join(" ", command), e);
        } finally {
            process.destroyForcibly();
        }
    }
}
