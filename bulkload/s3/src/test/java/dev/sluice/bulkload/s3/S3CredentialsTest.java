package dev.sluice.bulkload.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_SELF;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.mockStatic;
import static org.mockito.Mockito.when;

import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mockito.MockedStatic;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.model.AssumeRoleRequest;
import software.amazon.awssdk.services.sts.model.AssumeRoleResponse;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityResponse;
import software.amazon.awssdk.services.sts.model.Credentials;
import software.amazon.awssdk.services.sts.model.StsException;

/** Tests credentials issued by a token service. The service is a mock, so no request leaves the process. */
class S3CredentialsTest {
    private static final String ROLE = "arn:aws:iam::123456789012:role/loader";
    private static final Credentials OF_THE_ROLE = Credentials.builder()
            .accessKeyId("of-the-role")
            .secretAccessKey("only-for-this-test")
            .sessionToken("session")
            .expiration(Instant.parse("2100-01-01T00:00:00Z"))
            .build();

    @TempDir
    Path directory;

    private final StsClient service = mock(StsClient.class);
    private MockedStatic<StsClient> clients;

    @BeforeEach
    void mockTheService() {
        StsClientBuilder builder = mock(StsClientBuilder.class, RETURNS_SELF);
        doReturn(service).when(builder).build();
        clients = mockStatic(StsClient.class);
        clients.when(StsClient::builder).thenReturn(builder);
    }

    @AfterEach
    void end() {
        clients.close();
        System.clearProperty("aws.webIdentityTokenFile");
        System.clearProperty("aws.roleArn");
    }

    @Test
    void aRoleIsAssumedWithTheCredentialsOfAnotherProfile() throws Exception {
        when(service.assumeRole(any(AssumeRoleRequest.class)))
                .thenReturn(
                        AssumeRoleResponse.builder().credentials(OF_THE_ROLE).build());
        assertThat(accessKeyId(assumedRole())).isEqualTo("of-the-role");
    }

    private String assumedRole() throws IOException {
        return credentialsFile(
                "[default]",
                "role_arn = " + ROLE,
                "source_profile = base",
                "region = eu-central-1",
                "[base]",
                "aws_access_key_id = base",
                "aws_secret_access_key = only-for-this-test");
    }

    /** Uses the settings that Kubernetes passes as environment variables to a pod whose service account has a role. */
    @Test
    void aPodHasTheRoleOfItsServiceAccount() throws Exception {
        when(service.assumeRoleWithWebIdentity(any(AssumeRoleWithWebIdentityRequest.class)))
                .thenReturn(AssumeRoleWithWebIdentityResponse.builder()
                        .credentials(OF_THE_ROLE)
                        .build());
        Files.writeString(simulatePod(), "of the service account");
        assertThat(accessKeyId("")).isEqualTo("of-the-role");
    }

    private Path simulatePod() {
        Path token = directory.resolve("token");
        System.setProperty("aws.webIdentityTokenFile", token.toString());
        System.setProperty("aws.roleArn", ROLE);
        return token;
    }

    /** Covers both a credentials file and the SDK's provider chain, which drops exception causes. */
    @ParameterizedTest
    @CsvSource({
        "503, ServiceUnavailable, TRANSIENT",
        "400, Throttling, TRANSIENT",
        "403, AccessDenied, PERMANENT",
        "400, ExpiredTokenException, PERMANENT"
    })
    void aServiceErrorIsQuotedAndRetriedIfTransient(int status, String code, Kind kind) throws Exception {
        AwsServiceException refusal = StsException.builder()
                .statusCode(status)
                .awsErrorDetails(AwsErrorDetails.builder()
                        .errorCode(code)
                        .errorMessage("said so")
                        .build())
                .build();
        when(service.assumeRole(any(AssumeRoleRequest.class))).thenThrow(refusal);
        when(service.assumeRoleWithWebIdentity(any(AssumeRoleWithWebIdentityRequest.class)))
                .thenThrow(refusal);
        Files.writeString(simulatePod(), "of the service account");
        for (String args : List.of(assumedRole(), "")) {
            BlockStoreException failure = failure(args);
            assertThat(failure.kind()).isEqualTo(kind);
            assertThat(failure)
                    .hasMessageStartingWith("file: no credentials for bucket 'sets': the credentials service"
                            + " rejected the request (HTTP " + status + " " + code + ": said so)");
        }
    }

    @Test
    void anUnresponsiveServiceIsATransientFailure() throws Exception {
        when(service.assumeRole(any(AssumeRoleRequest.class)))
                .thenThrow(SdkClientException.create("cannot execute", new ConnectException("Connection refused")));
        BlockStoreException failure = failure(assumedRole());
        assertThat(failure.kind()).isEqualTo(Kind.TRANSIENT);
        assertThat(failure).hasMessageEndingWith("is not responding (Connection refused)");
    }

    @Test
    void aMissingTokenIsNamed() {
        Path token = simulatePod();
        assertThat(failure("")).hasMessageEndingWith("file " + token + " does not exist");
    }

    /** The SSO token is cached in the home directory, and the test has none. */
    @Test
    void singleSignOnLooksForItsToken() throws Exception {
        String file = credentialsFile(
                "[default]",
                "sso_start_url = https://sign-on.invalid/start",
                "sso_region = eu-central-1",
                "sso_account_id = 123456789012",
                "sso_role_name = loader");
        assertThat(failure(file))
                .hasStackTraceContaining("SsoAccessTokenProvider")
                .hasMessageEndingWith(".json does not exist: log in with aws sso login");
    }

    private String credentialsFile(String... lines) throws IOException {
        return " credentials_file="
                + Files.writeString(directory.resolve("credentials"), String.join("\n", lines) + "\n");
    }

    /** Returns the exception reported when credentials cannot be obtained. */
    private static BlockStoreException failure(String args) {
        return new S3Failures(settings(args), new HostLookups(InetAddress::getAllByName))
                .of("file", catchThrowable(() -> accessKeyId(args)));
    }

    private static S3Settings settings(String args) {
        return S3Settings.of(BlockService.of("lake", S3BlockStoreType.NAME, "bucket=sets" + args), Optional.empty());
    }

    private static String accessKeyId(String args) {
        S3Credentials credentials = S3Credentials.of(settings(args));
        try {
            return credentials.resolveCredentials().accessKeyId();
        } finally {
            credentials.close();
        }
    }
}
