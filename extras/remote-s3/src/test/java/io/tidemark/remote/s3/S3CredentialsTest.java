package io.tidemark.remote.s3;

import static io.tidemark.remote.s3.S3RepliesTest.assertFails;
import static io.tidemark.remote.s3.ScriptedServer.error;
import static io.tidemark.remote.s3.ScriptedServer.reply;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.SecretLeaks;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where the credentials and the region come from. The build removes the machine's AWS settings. */
class S3CredentialsTest {
    private static final String KEYS = "aws_access_key_id = FROMPROFILE\naws_secret_access_key = dummy\n";

    @TempDir
    Path directory;

    private Properties usual;
    private ScriptedServer server;

    @BeforeEach
    void start() throws IOException {
        usual = System.getProperties();
        System.setProperties((Properties) usual.clone());
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty("aws.configFile", directory.resolve("config").toString());
        System.setProperty(
                "aws.sharedCredentialsFile", directory.resolve("credentials").toString());
        server = new ScriptedServer();
    }

    @AfterEach
    void stop() {
        System.setProperties(usual);
        server.close();
    }

    private void call(String parameters) throws IOException {
        try (ObjectStore store = S3ObjectStore.open(server.location(parameters))) {
            store.delete("key");
        }
    }

    private void assertSigns(String parameters, String accessKey, String region) throws IOException {
        call(parameters);
        final String header = server.lastHeader("Authorization");
        assertTrue(header.matches(".*Credential=" + accessKey + "/\\d+/" + region + "/s3/.*"), header);
    }

    @Test
    void shouldPreferSystemPropertiesToTheProfile() throws IOException {
        Files.writeString(directory.resolve("credentials"), "[default]\n" + KEYS);
        assertSigns("", "FROMPROFILE", "us-east-1");

        Files.writeString(directory.resolve("config"), "[default]\nregion = of-profile\n");
        assertSigns("", "FROMPROFILE", "of-profile");

        SeaweedFs.useDummyCredentials();
        System.setProperty("aws.region", "of-property");
        assertSigns("", SeaweedFs.ACCESS_KEY, "of-property");
        assertSigns("&region=of-uri", SeaweedFs.ACCESS_KEY, "of-uri");
    }

    @Test
    void shouldUseTheNamedProfile() throws IOException {
        Files.writeString(directory.resolve("config"), "[profile other]\nregion = of-other\n" + KEYS);
        System.setProperty("aws.profile", "other");

        assertSigns("", "FROMPROFILE", "of-other");
    }

    @Test
    void shouldAskAServerForCredentialsOnlyOnRequest() throws IOException {
        try (ScriptedServer container = new ScriptedServer()) {
            container.handle(exchange -> reply(exchange, 200, """
                    {"AccessKeyId": "FROMCONTAINER", "SecretAccessKey": "dummy", "Expiration": "2999-01-01T00:00:00Z"}
                    """));
            System.setProperty("aws.containerCredentialsFullUri", container.endpoint());

            final IOException thrown = assertThrows(IOException.class, () -> call(""));
            assertTrue(thrown.getMessage().contains("no credentials were found"), thrown::getMessage);
            assertEquals(List.of(), container.requests);
            assertEquals(List.of(), server.requests);

            assertSigns("&credentials=default", "FROMCONTAINER", "us-east-1");
        }
    }

    /** The profile stands for the role of the machine, which the SDK's own chain would continue with. */
    @Test
    void shouldUseTheWebIdentityOfAPodOrFail() throws IOException {
        try (ScriptedServer sts = new ScriptedServer()) {
            Files.writeString(directory.resolve("credentials"), "[default]\n" + KEYS);
            System.setProperty("aws.endpointUrlSts", sts.endpoint());
            System.setProperty("aws.roleArn", "arn:aws:iam::000000000000:role/pod");
            System.setProperty(
                    "aws.webIdentityTokenFile", directory.resolve("token").toString());
            assertFails("NoSuchFileException", () -> call("&credentials=default"));

            Files.writeString(directory.resolve("token"), "dummy-token");
            sts.handle(exchange ->
                    reply(exchange, 403, "<ErrorResponse>" + error("AccessDenied", "") + "</ErrorResponse>"));
            assertFails("code=AccessDenied; check AWS_WEB_IDENTITY_TOKEN_FILE", () -> call("&credentials=default"));
            assertEquals(1, sts.requests.size());
            assertEquals(List.of(), server.requests);

            sts.handle(exchange -> reply(exchange, sts.requests.size() == 2 ? 500 : 200, """
                    <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                    <AccessKeyId>FROMSTS</AccessKeyId><SecretAccessKey>dummy</SecretAccessKey>
                    <SessionToken>dummy</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
                    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                    """));
            assertSigns("&credentials=default", "FROMSTS", "us-east-1");
            assertEquals(3, sts.requests.size());
        }
    }

    @Test
    void shouldUseThePodIdentityAgentOrFail() throws IOException {
        try (ScriptedServer agent = new ScriptedServer()) {
            System.setProperty("aws.containerCredentialsFullUri", agent.endpoint());
            System.setProperty(
                    "aws.containerAuthorizationTokenFile",
                    Files.writeString(directory.resolve("token"), "dummy-token").toString());
            agent.handle(exchange -> reply(exchange, 403, "{}"));
            assertFails("check the role of the pod", () -> call("&credentials=default"));

            agent.handle(exchange -> reply(exchange, 200, """
                    {"AccessKeyId": "FROMAGENT", "SecretAccessKey": "dummy", "Expiration": "2999-01-01T00:00:00Z"}
                    """));
            assertSigns("&credentials=default", "FROMAGENT", "us-east-1");
            assertEquals("dummy-token", agent.lastHeader("Authorization"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "role_arn = dummy, add credentials=default",
        "sso_session = dummy, add credentials=default",
        "aws_access_key_id = LEAKED, aws_secret_access_key",
        "credential_process = echo LEAKED, process",
        "aws_secret_access_key LEAKED, line 2"
    })
    @Tag("slow")
    void shouldExplainAProfileThatItCannotUse(String line, String text) throws IOException {
        Files.writeString(directory.resolve("config"), "[default]\n" + line + "\n");

        final Exception thrown = assertThrows(Exception.class, () -> call(""));

        assertTrue(thrown.getMessage().contains(text), thrown::getMessage);
        assertEquals(List.of(), server.requests);
        try (SecretLeaks leaks = SecretLeaks.watch("LEAKED")) {
            leaks.check(thrown);
            leaks.assertNone();
        }
    }

    /** Opening sends no request. */
    @Test
    void shouldNeedARegionWithoutAnEndpoint() {
        final Exception thrown =
                assertThrows(IllegalArgumentException.class, () -> S3ObjectStore.open(URI.create("s3://bucket/a")));

        assertTrue(thrown.getMessage().contains("the region is unknown"), thrown::getMessage);
    }
}
