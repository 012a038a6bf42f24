package dev.sluice.bulkload.s3;

import java.io.IOException;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.hc.client5.http.HttpRoute;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.client5.http.routing.HttpRoutePlanner;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpContext;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.http.apache5.internal.SdkProxyRoutePlanner;
import software.amazon.awssdk.http.apache5.internal.utils.Apache5Utils;

/**
 * Routes each request to one address of its server or proxy. The HTTP client pools connections by route, so a retry does not get an idle
 * connection to the address that has just failed. TLS still verifies the host's name.
 */
final class AddressRoutes implements HttpRoutePlanner {
    /** The HTTP client plans a route on the thread of the request. */
    private static final ThreadLocal<Consumer<HostAddresses.Address>> LISTENER = new ThreadLocal<>();

    private final HttpRoutePlanner byName;
    private final HostLookups lookups;
    private final long timeoutMs;
    private final Map<HttpHost, HostAddresses> hosts = new ConcurrentHashMap<>();

    private AddressRoutes(HttpRoutePlanner byName, HostLookups lookups, long timeoutMs) {
        this.byName = byName;
        this.lookups = lookups;
        this.timeoutMs = timeoutMs;
    }

    /** The SDK refuses a route planner beside a proxy, so the proxy of the environment or the system properties is applied here. */
    static Apache5HttpClient.Builder clientBuilder(HostLookups lookups, long timeoutMs) {
        Apache5HttpClient.Builder builder = Apache5HttpClient.builder()
                .dnsResolver(lookups)
                .proxyConfiguration(ProxyConfiguration.builder()
                        .useSystemPropertyValues(false)
                        .useEnvironmentVariableValues(false)
                        .build());
        ProxyConfiguration proxy = ProxyConfiguration.builder().build();
        HttpRoutePlanner byName = new DefaultRoutePlanner(null);
        if (proxy.host() != null && proxy.port() > 0) {
            byName = new SdkProxyRoutePlanner(proxy.host(), proxy.port(), proxy.scheme(), proxy.nonProxyHosts());
            if (proxy.username() != null && proxy.password() != null) {
                builder.credentialsProvider(Apache5Utils.newProxyCredentialsProvider(proxy));
            }
        }
        return builder.httpRoutePlanner(new AddressRoutes(byName, lookups, timeoutMs));
    }

    /** Sends a request, and tells the listener its address, unless the lookup fails. */
    static <T> T reportingTo(Consumer<HostAddresses.Address> listener, StallGuard.Blocking<T> request)
            throws IOException {
        LISTENER.set(listener);
        try {
            return request.run();
        } finally {
            LISTENER.remove();
        }
    }

    @Override
    public HttpRoute determineRoute(HttpHost target, HttpContext context) throws HttpException {
        HttpRoute route = byName.determineRoute(target, context);
        HttpHost proxy = route.getProxyHost();
        return proxy == null
                ? new HttpRoute(withAddress(route.getTargetHost()), null, route.isSecure())
                : new HttpRoute(route.getTargetHost(), null, withAddress(proxy), route.isSecure());
    }

    private HttpHost withAddress(HttpHost host) {
        HostAddresses addresses = hosts.computeIfAbsent(
                host, _ -> new HostAddresses(lookups, host.getHostName(), host.getPort(), timeoutMs));
        try {
            HostAddresses.Address address = addresses.choose();
            Objects.requireNonNull(LISTENER.get()).accept(address);
            return new HttpHost(host.getSchemeName(), address.ip(), host.getHostName(), host.getPort());
        } catch (UnknownHostException e) {
            // A planner cannot throw this. The HTTP client repeats the lookup, and reports its failure.
            return host;
        } catch (InterruptedException e) {
            // StallGuard aborts the request of an interrupted thread.
            Thread.currentThread().interrupt();
            return host;
        }
    }
}
