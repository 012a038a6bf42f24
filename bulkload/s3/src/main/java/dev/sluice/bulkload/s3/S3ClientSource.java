package dev.sluice.bulkload.s3;

import dev.sluice.bulkload.store.BlockStoreException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProvider;
import software.amazon.awssdk.regions.providers.InstanceProfileRegionProvider;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Holds a store's S3 client. The client is built lazily, because region discovery may need the network. */
final class S3ClientSource implements AutoCloseable {
    private static final int ATTEMPTS_MAX = 3;

    private final S3Settings settings;
    private final HostLookups lookups;
    private @Nullable S3Client client;
    private @Nullable SdkHttpClient http;
    private @Nullable S3Credentials credentials;
    private boolean closed;

    S3ClientSource(S3Settings settings, HostLookups lookups) {
        this.settings = settings;
        this.lookups = lookups;
    }

    synchronized S3Client get() throws BlockStoreException {
        if (closed) {
            throw new BlockStoreException(
                    BlockStoreException.Kind.PERMANENT, settings.describe("") + ": the store is closed");
        }
        if (client == null) {
            if (credentials == null) {
                credentials = S3Credentials.of(settings);
            }
            if (http == null) {
                http = buildHttp();
            }
            client = build(credentials, http);
        }
        return client;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (client != null) {
            client.close();
        }
        if (http != null) {
            http.close();
        }
        if (credentials != null) {
            credentials.close();
        }
    }

    private SdkHttpClient buildHttp() {
        SdkHttpClient apache = AddressRoutes.clientBuilder(lookups, settings.timeoutMs())
                .maxConnections(settings.connectionsMax())
                .connectionTimeout(Duration.ofMillis(settings.timeoutMs()))
                // No limit, because StallGuard sets one for each request.
                .socketTimeout(Duration.ZERO)
                // Below the timeout, to tell pool exhaustion from an unresponsive server.
                .connectionAcquisitionTimeout(Duration.ofMillis(settings.connectionWaitMs()))
                // Well below a firewall's idle limit of 60 s. The kernel's keepalive starts only after hours.
                .connectionMaxIdleTime(Duration.ofSeconds(30))
                .tcpKeepAlive(true)
                .build();
        return new StallGuard(apache, settings.timeoutMs());
    }

    private S3Client build(S3Credentials from, SdkHttpClient over) {
        S3ClientBuilder builder = S3Client.builder()
                .region(region(from))
                .credentialsProvider(from)
                .forcePathStyle(settings.pathStyle())
                // Many S3-compatible servers support only the mandatory checksums.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                // Ceph 16 rejects an empty object in signed chunks. Over HTTP, the signature still covers the body.
                .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
                .httpClient(over)
                .overrideConfiguration(
                        override -> override.retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(ATTEMPTS_MAX)
                                .build()));
        settings.endpoint().ifPresent(builder::endpointOverride);
        return builder.build();
    }

    private Region region(S3Credentials from) {
        return settings.region()
                .map(Region::of)
                .or(() -> found(new SystemSettingsRegionProvider()))
                .or(() -> found(new AwsProfileRegionProvider(
                        ProfileFile::defaultProfileFile, settings.profile().orElse(null))))
                // Instance metadata exists only on AWS, and a self-hosted server accepts any region.
                .or(() -> settings.endpoint().isPresent() ? Optional.empty() : regionOfInstance(from))
                .orElse(Region.US_EAST_1);
    }

    /** Gets the credentials first, which fails during an outage of the service. The default region would otherwise stay for good. */
    private static Optional<Region> regionOfInstance(S3Credentials from) {
        var _ = from.resolveCredentials();
        return found(new InstanceProfileRegionProvider());
    }

    private static Optional<Region> found(AwsRegionProvider provider) {
        try {
            return Optional.ofNullable(provider.getRegion());
        } catch (SdkClientException | IllegalArgumentException e) {
            // The region is unset or empty.
            return Optional.empty();
        }
    }
}
