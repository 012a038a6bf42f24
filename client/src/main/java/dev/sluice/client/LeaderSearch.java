package dev.sluice.client;

import dev.sluice.common.HostPort;
import java.util.Set;
import java.util.TreeSet;

/** Records the meta servers' responses during one leader search, to explain a failure. Thread-safe. */
final class LeaderSearch {
    private static final String MANUAL = "docs/meta-servers.md";

    private final Set<HostPort> answering = new TreeSet<>();
    private final Set<HostPort> silent = new TreeSet<>();

    /** The server responded but knows no leader. */
    synchronized void onNoLeader(HostPort server) {
        answering.add(server);
        silent.remove(server);
    }

    synchronized void onSilent(HostPort server) {
        silent.add(server);
        answering.remove(server);
    }

    /** A server named a current or recent leader. */
    synchronized void onLeaderNamed() {
        answering.clear();
        silent.clear();
    }

    /** Explains why no leader was found. Returns {@code reason} unless a server responded without knowing a leader. */
    synchronized String explain(String reason) {
        if (answering.isEmpty()) {
            return reason;
        }
        if (silent.isEmpty()) {
            return "none of " + answering
                    + " leads, or knows who does: more than half of the meta group have to run, see " + MANUAL;
        }
        return "no leader is elected: of the meta servers " + answering + " answer, " + silent
                + " do not, and more than half have to run. Start those that are missing; if they are lost for good, "
                + "'meta-alone' lets one of the rest go on, see " + MANUAL;
    }
}
