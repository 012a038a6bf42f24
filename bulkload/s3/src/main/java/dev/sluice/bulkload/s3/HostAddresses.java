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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses among the addresses of one host. An address at which a request has failed in any way goes last, so the retry tries another.
 *
 * <p>After a failure or a pause, test connections also pass over addresses that drop packets, each of which would cost a whole timeout. A
 * shorter timeout for connections would fail slow networks.
 */
final class HostAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(HostAddresses.class);

    private static final long PROBE_MS_MAX = 2000;
    private static final long HEAD_START_MS_MAX = 250;

    private final HostLookups lookups;
    private final String host;
    private final int port;
    private final long timeoutMs;

    /** How long a probe may take, and how long a probe or a response vouches for an address. */
    private final long probeMs;

    /** Lets concurrent requests share one lookup and probe. The monitor, which is never held during those, guards the fields below. */
    private final Lock probing = new ReentrantLock();

    /** The addresses that have failed, the most recent last. The others keep the name service's order. */
    private final List<InetAddress> demoted = new ArrayList<>();

    private List<InetAddress> addresses = List.of();
    private long checkDueNanos = System.nanoTime();

    /** Responses postpone a check only until then, because the name may have moved to other addresses. */
    private long lookupDueNanos = System.nanoTime();

    /** Until then, requests survive an outage of the name service. Later, the addresses may belong to another server. */
    private long knownUntilNanos = System.nanoTime();

    HostAddresses(HostLookups lookups, String host, int port, long timeoutMs) {
        this.lookups = lookups;
        this.host = host;
        this.port = port;
        this.timeoutMs = timeoutMs;
        this.probeMs = Math.min(PROBE_MS_MAX, timeoutMs / 4);
    }

    /** Returns the address for the next request. */
    Address choose() throws UnknownHostException, InterruptedException {
        probing.lockInterruptibly();
        try {
            if (isCheckDue()) {
                check();
            }
            return new Address(ordered().get(0));
        } finally {
            probing.unlock();
        }
    }

    /** The address of one request, which reports its outcome. */
    final class Address {
        private final InetAddress ip;

        private Address(InetAddress ip) {
            this.ip = ip;
        }

        InetAddress ip() {
            return ip;
        }

        /** If all addresses have failed at some time, one that still works goes first. */
        void succeeded() {
            synchronized (HostAddresses.this) {
                if (demoted.remove(ip)) {
                    demoted.add(0, ip);
                }
                knownUntilNanos = after(timeoutMs);
                if (ordered().get(0).equals(ip)) {
                    checkDueNanos = after(probeMs);
                }
            }
        }

        void failed(String cause) {
            synchronized (HostAddresses.this) {
                if (ordered().get(0).equals(ip)) {
                    checkDueNanos = System.nanoTime();
                    if (addresses.size() > 1 && !demoted.contains(ip)) {
                        LOG.info("A request to {} failed, so the host's other addresses go first: {}", ip, cause);
                    }
                }
                demote(List.of(ip));
            }
        }

        /** A caller with a deadline of its own may cancel every request before its timeout. A long silence then counts as a failure. */
        void canceled(long silentMs) {
            if (silentMs >= probeMs) {
                failed("canceled after " + silentMs + " ms without progress");
            }
        }
    }

    private void check() throws UnknownHostException, InterruptedException {
        try {
            update(List.of(lookups.resolve(host)));
        } catch (UnknownHostException e) {
            if (!isKnown()) {
                throw e;
            }
            LOG.debug("Cannot resolve {}, so its last addresses stay in use", host, e);
        }
        List<InetAddress> tried = ordered();
        int reached = tried.size() < 2 ? 0 : probe(tried);
        synchronized (this) {
            // If no address answers in time, all may only be slow. The failures of requests then make them take turns.
            demote(tried.subList(0, Math.max(0, reached)));
            lookupDueNanos = after(timeoutMs);
            checkDueNanos = after(probeMs);
        }
    }

    private synchronized boolean isCheckDue() {
        return System.nanoTime() - checkDueNanos >= 0 || System.nanoTime() - lookupDueNanos >= 0;
    }

    private synchronized boolean isKnown() {
        return knownUntilNanos - System.nanoTime() > 0;
    }

    private synchronized boolean hasFailures() {
        return !demoted.isEmpty();
    }

    private synchronized void update(List<InetAddress> resolved) {
        addresses = resolved;
        demoted.retainAll(resolved);
    }

    private synchronized void demote(List<InetAddress> failed) {
        demoted.removeAll(failed);
        demoted.addAll(failed);
    }

    private synchronized List<InetAddress> ordered() {
        return addresses.stream()
                .sorted(Comparator.comparingInt(demoted::indexOf))
                .toList();
    }

    private static long after(long ms) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** Returns the index of the address that connects first, or -1. Each address has a head start on the next, unless it fails. */
    private int probe(List<InetAddress> tried) throws InterruptedException {
        BlockingQueue<Integer> results = new LinkedBlockingQueue<>();
        long endNanos = after(probeMs);
        // An address that has failed may still connect sooner than a distant, healthy one.
        long headStartMs = Math.min(hasFailures() ? probeMs : HEAD_START_MS_MAX, probeMs / tried.size());
        int started = 0;
        int failed = 0;
        while (failed < tried.size() && endNanos - System.nanoTime() > 0) {
            if (started < tried.size()) {
                int index = started++;
                Daemons.named("s3-probe")
                        .newThread(() -> results.add(connects(tried.get(index)) ? index : -1))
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

    private boolean connects(InetAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address, port), (int) probeMs);
            return true;
        } catch (IOException e) {
            LOG.debug("cannot connect to {}", address, e);
            return false;
        }
    }
}
