package dev.sluice.bulkload.s3;

import dev.sluice.common.time.Daemons;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.hc.client5.http.DnsResolver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts an address that accepts connections first. The HTTP client tries a name's addresses in order, each with the whole timeout, so it
 * cannot get past an address that drops packets. A shorter timeout would fail slow networks, and still delay every connection.
 */
final class ReachableFirstResolver implements DnsResolver {
    private static final Logger LOG = LoggerFactory.getLogger(ReachableFirstResolver.class);

    private static final long PROBE_MS_MAX = 2000;
    private static final long HEAD_START_MS_MAX = 250;

    private final DnsResolver names;

    /** How long a probe may take, and how long its result is used. The retry of a request that timed out thus probes again. */
    private final long probeMs;

    /** Lets concurrent connections share one probe, and guards the fields below. */
    private final Lock probing = new ReentrantLock();

    /** The addresses that a probe has passed over, the most recent last. The others keep the name service's order. */
    private final List<InetSocketAddress> demoted = new ArrayList<>();

    private List<InetSocketAddress> ordered = List.of();
    private long expiryNanos = System.nanoTime();

    ReachableFirstResolver(DnsResolver names, long timeoutMs) {
        this.names = names;
        this.probeMs = Math.min(PROBE_MS_MAX, timeoutMs / 4);
    }

    @Override
    public List<InetSocketAddress> resolve(String host, int port) throws UnknownHostException {
        List<InetSocketAddress> addresses = names.resolve(host, port);
        try {
            return addresses.size() < 2 ? addresses : order(addresses);
        } catch (InterruptedException e) {
            // StallGuard aborts the request of an interrupted thread.
            Thread.currentThread().interrupt();
            return addresses;
        }
    }

    @Override
    public InetAddress[] resolve(String host) throws UnknownHostException {
        return names.resolve(host);
    }

    @Override
    public String resolveCanonicalHostname(String host) throws UnknownHostException {
        return names.resolveCanonicalHostname(host);
    }

    private List<InetSocketAddress> order(List<InetSocketAddress> addresses) throws InterruptedException {
        probing.lockInterruptibly();
        try {
            if (System.nanoTime() - expiryNanos >= 0 || !ordered.containsAll(addresses)) {
                demoted.retainAll(addresses);
                List<InetSocketAddress> tried = demotedLast(addresses);
                int reached = probe(tried);
                // If no address answers in time, they take turns, because one may only be slow.
                List<InetSocketAddress> passed = tried.subList(0, reached < 0 ? 1 : reached);
                demoted.removeAll(passed);
                demoted.addAll(passed);
                ordered = demotedLast(addresses);
                expiryNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(probeMs);
            }
            return ordered;
        } finally {
            probing.unlock();
        }
    }

    private List<InetSocketAddress> demotedLast(List<InetSocketAddress> addresses) {
        return addresses.stream()
                .sorted(Comparator.comparingInt(demoted::indexOf))
                .toList();
    }

    /** Returns the index of the address that connects first, or -1. Each address has a head start on the next, unless it fails. */
    private int probe(List<InetSocketAddress> addresses) throws InterruptedException {
        BlockingQueue<Integer> results = new LinkedBlockingQueue<>();
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(probeMs);
        long headStartMs = Math.min(HEAD_START_MS_MAX, probeMs / addresses.size());
        int started = 0;
        int failed = 0;
        while (failed < addresses.size() && endNanos - System.nanoTime() > 0) {
            if (started < addresses.size()) {
                int index = started++;
                Daemons.named("s3-probe")
                        .newThread(() -> results.add(connects(addresses.get(index)) ? index : -1))
                        .start();
            }
            Integer result = results.poll(headStartMs, TimeUnit.MILLISECONDS);
            if (result != null) {
                if (result >= 0) {
                    return result;
                }
                failed++;
            }
        }
        return -1;
    }

    private boolean connects(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, (int) probeMs);
            return true;
        } catch (IOException e) {
            LOG.debug("cannot connect to {}", address, e);
            return false;
        }
    }
}
