package dev.sluice.bulkload.s3;

import dev.sluice.common.time.Daemons;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.hc.core5.http.ConnectionRequestTimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;

/**
 * An HTTP client that aborts a request once it has transferred nothing for the timeout, or its thread is interrupted. The SDK's own
 * timeouts do not fit: the attempt timeout also ends a request that is making progress, and the socket timeout does not cover writes.
 * It also reports the outcome of each request to {@link HostAddresses}.
 */
final class StallGuard implements SdkHttpClient {
    private static final Logger LOG = LoggerFactory.getLogger(StallGuard.class);

    private static final long CHECK_MS_MAX = 250;

    /** The SDK passes no request attributes to an HTTP client, but runs a synchronous call on the caller's thread. */
    private static final ThreadLocal<Long> TIMEOUTS = ThreadLocal.withInitial(() -> 1L);

    private final SdkHttpClient http;
    private final long timeoutMs;
    private final Set<Exchange> waiting = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer;
    private final ScheduledFuture<?> checks;

    /** Counts the progress of all requests. */
    private final LongAdder transfers = new LongAdder();

    StallGuard(SdkHttpClient http, long timeoutMs) {
        this.http = http;
        this.timeoutMs = timeoutMs;
        this.timer = Executors.newSingleThreadScheduledExecutor(Daemons.named("s3-timeouts"));
        long checkMs = Math.min(CHECK_MS_MAX, timeoutMs / 4 + 1);
        this.checks = timer.scheduleWithFixedDelay(
                () -> waiting.forEach(Exchange::abortIfStalled), checkMs, checkMs, TimeUnit.MILLISECONDS);
    }

    /** Runs a call whose progress may be invisible for the given multiple of the timeout. */
    static <T> T allowing(long timeouts, Supplier<T> call) {
        TIMEOUTS.set(Math.max(1, timeouts));
        try {
            return call.get();
        } finally {
            TIMEOUTS.remove();
        }
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return new Exchange(request, timeoutMs * TIMEOUTS.get());
    }

    @Override
    public String clientName() {
        return http.clientName();
    }

    @Override
    public void close() {
        checks.cancel(false);
        timer.shutdown();
        http.close();
    }

    /** Thrown by a request that was aborted for lack of progress. */
    static final class StalledException extends SocketTimeoutException {
        StalledException(long limitMs, IOException cause) {
            super("no response within " + limitMs + " ms");
            initCause(cause);
        }
    }

    /** An operation that blocks on the network. */
    interface Blocking<T> {
        T run() throws IOException;
    }

    /** One attempt of a request, with its response. */
    private final class Exchange implements ExecutableHttpRequest {
        private final HttpExecuteRequest watchedRequest;
        private volatile ExecutableHttpRequest request;
        private final long limitMs;
        private volatile long progressNanos;
        private volatile @Nullable Thread waiter;
        private volatile boolean isStalled;
        private volatile boolean isAborted;
        private volatile HostAddresses.@Nullable Address address;

        Exchange(HttpExecuteRequest original, long limitMs) {
            this.limitMs = limitMs;
            HttpExecuteRequest.Builder watched = HttpExecuteRequest.builder().request(original.httpRequest());
            original.metricCollector().ifPresent(watched::metricCollector);
            original.contentStreamProvider()
                    .ifPresent(body -> watched.contentStreamProvider(() -> new SentBody(body.newStream())));
            this.watchedRequest = watched.build();
            this.request = http.prepareRequest(watchedRequest);
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            HttpExecuteResponse response = send();
            reportStatus(response.httpResponse().statusCode());
            return HttpExecuteResponse.builder()
                    .response(response.httpResponse())
                    .responseBody(response.responseBody()
                            .map(body -> AbortableInputStream.create(new ReceivedBody(body), () -> {
                                isAborted = true;
                                body.abort();
                            }))
                            .orElse(null))
                    .build();
        }

        @Override
        public void abort() {
            isAborted = true;
            request.abort();
        }

        private void reportStatus(int status) {
            HostAddresses.Address used = address;
            if (used == null) {
                return;
            }
            if (status == 408 || status == 429 || (status >= 500 && status != 501)) {
                used.failed("HTTP " + status);
            } else {
                used.succeeded();
            }
        }

        private void reportFailure(Exception e) {
            HostAddresses.Address used = address;
            if (used == null) {
                return;
            }
            if (isStalled) {
                used.failed("no response within " + limitMs + " ms");
            } else if (isAborted) {
                used.canceled(silentMs());
            } else if (!(e instanceof ConnectionRequestTimeoutException)) {
                used.failed(e.toString());
            }
        }

        private long silentMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - progressNanos);
        }

        /** Waits for a free connection for as long as the others make progress. */
        private HttpExecuteResponse send() throws IOException {
            while (true) {
                long before = transfers.sum();
                try {
                    return watch(() -> AddressRoutes.reportingTo(chosen -> address = chosen, request::call));
                } catch (ConnectionRequestTimeoutException e) {
                    if (transfers.sum() == before) {
                        throw e;
                    }
                    request = http.prepareRequest(watchedRequest);
                }
            }
        }

        private <T> T watch(Blocking<T> operation) throws IOException {
            progressNanos = System.nanoTime();
            waiter = Thread.currentThread();
            waiting.add(this);
            try {
                T result = operation.run();
                transfers.increment();
                return result;
            } catch (IOException e) {
                reportFailure(e);
                throw isStalled ? new StalledException(limitMs, e) : e;
            } catch (IllegalStateException e) {
                // Apache's client throws this if it is aborted while it acquires or opens a connection.
                reportFailure(e);
                if (isStalled) {
                    throw new StalledException(limitMs, new IOException(e));
                }
                throw e;
            } finally {
                waiting.remove(this);
                waiter = null;
            }
        }

        private void abortIfStalled() {
            Thread thread = waiter;
            if (thread == null) {
                return;
            }
            if (silentMs() >= limitMs) {
                isStalled = true;
            }
            if (isStalled || thread.isInterrupted()) {
                try {
                    abort();
                } catch (RuntimeException e) {
                    // An exception would cancel the checks of all other requests.
                    LOG.warn("cannot abort a stalled S3 request", e);
                }
            }
        }

        /** The HTTP client reads more of the body only when it has sent what it read before. */
        private final class SentBody extends FilterInputStream {
            SentBody(InputStream in) {
                super(in);
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int read = in.read(target, offset, length);
                progressNanos = System.nanoTime();
                transfers.increment();
                return read;
            }
        }

        /** Only the time inside a call counts, so a slow consumer does not time out. */
        private final class ReceivedBody extends InputStream {
            private final InputStream in;

            ReceivedBody(InputStream in) {
                this.in = in;
            }

            @Override
            public int read() throws IOException {
                return watch(in::read);
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return watch(() -> in.read(target, offset, length));
            }

            /** Closing reads the rest of the body. */
            @Override
            public void close() throws IOException {
                var _ = watch(() -> {
                    in.close();
                    return in;
                });
            }
        }
    }
}
