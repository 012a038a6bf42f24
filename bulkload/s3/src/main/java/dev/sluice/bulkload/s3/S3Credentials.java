package dev.sluice.bulkload.s3;

import java.util.List;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/** Resolves AWS credentials lazily, and throws a dedicated exception if there are none. */
final class S3Credentials implements AwsCredentialsProvider, SdkAutoCloseable {
    private final AwsCredentialsProvider places;
    /** The providers in the chain that may call a remote service. */
    private final List<Supplier<AwsCredentialsProvider>> services;

    private S3Credentials(AwsCredentialsProvider places, List<Supplier<AwsCredentialsProvider>> services) {
        this.places = places;
        this.services = services;
    }

    static S3Credentials of(S3Settings settings) {
        if (settings.credentialsFile().isEmpty()) {
            DefaultCredentialsProvider.Builder chain = DefaultCredentialsProvider.builder();
            settings.profile().ifPresent(chain::profileName);
            return new S3Credentials(
                    chain.build(),
                    List.of(
                            WebIdentityTokenFileCredentialsProvider::create,
                            () -> settings.profile()
                                    .map(ProfileCredentialsProvider::create)
                                    .orElseGet(ProfileCredentialsProvider::create)));
        }
        ProfileCredentialsProvider.Builder file = ProfileCredentialsProvider.builder()
                .profileFile(ProfileFileSupplier.reloadWhenModified(
                        settings.credentialsFile().get(), ProfileFile.Type.CREDENTIALS));
        file.profileName(settings.profile().orElse("default"));
        return new S3Credentials(file.build(), List.of());
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            return places.resolveCredentials();
        } catch (RuntimeException e) {
            throw new MissingException(findReason(e));
        }
    }

    /** The SDK's provider chain discards causes, so this calls each service-backed provider again to get its actual error. */
    private RuntimeException findReason(RuntimeException failure) {
        for (Supplier<AwsCredentialsProvider> service : services) {
            AwsCredentialsProvider provider = service.get();
            try {
                provider.resolveCredentials();
            } catch (RuntimeException e) {
                if (e instanceof SdkServiceException || e.getCause() != null) {
                    return e;
                }
            } finally {
                if (provider instanceof SdkAutoCloseable open) {
                    open.close();
                }
            }
        }
        return failure;
    }

    @Override
    public void close() {
        if (places instanceof SdkAutoCloseable open) {
            open.close();
        }
    }

    @Override
    public String toString() {
        return "S3Credentials";
    }

    /**
     * Thrown if no provider has credentials or the credentials service failed. The SDK's message is kept only in the cause, because it may
     * quote a credentials file.
     */
    static final class MissingException extends RuntimeException {
        MissingException(RuntimeException cause) {
            super("no credentials", cause);
        }
    }
}
