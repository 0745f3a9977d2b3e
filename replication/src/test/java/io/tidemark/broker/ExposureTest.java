package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.Secret;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.SecurityProtocol;
import io.tidemark.security.internal.DevelopmentCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Who can reach the records of a broker that has not been told to share them. */
@Tag("slow")
class ExposureTest {
    private final Path directory;
    private final Path data;

    ExposureTest(@TempDir Path directory) {
        this.directory = directory;
        data = directory.resolve("data");
    }

    @Test
    void shouldNotStartBeyondLoopbackWithoutAuthentication() {
        SecurityConfig.Builder tls = authority().config("broker");
        assertRefused(SecurityConfig.builder(), "set ssl.cluster.key.file");
        assertRefused(tls, "TLS alone admits every client");
        assertRefused(tls.clientAuth(ClientAuth.REQUESTED), "ssl.client.auth=required");
        assertRefused(tls.clientAuth(ClientAuth.REQUIRED).allowPlaintext(true), "remove security.allow.plaintext");
    }

    private void assertRefused(SecurityConfig.Builder security, String advice) {
        BrokerConfig config = onAllAddresses(security);
        String message = assertThrows(BrokerStartException.class, () -> Broker.start(config))
                .getMessage();
        assertTrue(message.contains(advice) && message.contains("security.allow.anonymous=true"), message);
        assertFalse(Files.exists(data));
    }

    // The other key has the same subject. Neither certificate names the broker's address.
    @Test
    void shouldAdmitOnlyTheHoldersOfTheClusterKey() {
        Path key = selfIssued("own");
        Path other = selfIssued("other");
        try (Broker broker =
                Broker.start(onAllAddresses(SecurityConfig.builder().clusterKey(key)))) {
            try (Client client = connect(broker, SecurityConfig.builder().clusterKey(key))) {
                assertEquals(List.of(), client.admin().listTopics());
            }
            for (SecurityConfig.Builder stranger : List.of(
                    SecurityConfig.builder(),
                    SecurityConfig.builder().clusterKey(other),
                    SecurityConfig.builder().trustStore(key).verifyHostname(false),
                    SecurityConfig.builder()
                            .trustStore(key)
                            .verifyHostname(false)
                            .keyStore(other))) {
                assertThrows(AuthenticationException.class, () -> connect(broker, stranger));
            }
        }
    }

    @Test
    void shouldRejectAClusterKeyThatWouldTrustItsIssuer() throws IOException {
        DevelopmentCa authority = authority();
        Path key = authority.issue("cluster");
        Files.writeString(key, Files.readString(key) + Files.readString(authority.trustStore()));
        BrokerConfig config = onAllAddresses(SecurityConfig.builder().clusterKey(key));
        String message = assertThrows(BrokerStartException.class, () -> Broker.start(config))
                .getMessage();
        assertTrue(message.contains("one self-signed certificate"), message);
    }

    @Test
    void shouldRejectSettingsWithoutEffect() {
        assertInvalid(SecurityConfig.builder().superUsers(List.of("admin")), "super.users has no effect");
        assertInvalid(
                SecurityConfig.builder().protocol(SecurityProtocol.PLAINTEXT).tlsVersions(List.of("TLSv1.3")),
                "needs ssl.keystore.location");
        SecurityConfig.Builder unusedLogin = SecurityConfig.builder()
                .protocol(SecurityProtocol.PLAINTEXT)
                .credentialsFile(directory.resolve("users"))
                .login("broker", Secret.of("x"));
        assertInvalid(unusedLogin, "login has no effect");
        assertTrue(onAllAddresses(unusedLogin.allowAnonymous(true)).security().allowAnonymousBeyondLoopback());
    }

    private void assertInvalid(SecurityConfig.Builder security, String problem) {
        String message = assertThrows(IllegalArgumentException.class, () -> onAllAddresses(security))
                .getMessage();
        assertTrue(message.contains(problem), message);
    }

    @Test
    void shouldServeThePortOfALocalBrokerOnlyOnRequest() {
        try (Broker broker = Broker.start(local().build())) {
            broker.admitClients();
            broker.client().admin().createTopic("t", 1, 1);
            Cluster.await("readiness", () -> broker.health().isReady());
            ClientConfig impatient = ClientConfig.builder()
                    .connectTimeout(Duration.ofSeconds(1))
                    .requestTimeout(Duration.ofSeconds(1))
                    .build();
            String message = assertThrows(TidemarkException.class, () -> Client.connect(registered(broker), impatient))
                    .getMessage();
            assertTrue(message.contains("set its port"), message);
            try (Client client = Client.connect(broker.address())) {
                assertEquals(List.of("t"), client.admin().listTopics());
            }
        }
        try (Broker broker = Broker.start(local().port(0).build());
                Client client = Client.connect(registered(broker))) {
            assertEquals(List.of("t"), client.admin().listTopics());
        }
    }

    private static String registered(Broker broker) {
        return "127.0.0.1:"
                + broker.client().admin().describeCluster().brokers().get(0).port();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void shouldGiveOthersNoRightsInAnOpenDirectory() throws IOException {
        Files.setPosixFilePermissions(Files.createDirectory(data), PosixFilePermissions.fromString("rwxr-xr-x"));
        try (Broker broker = Broker.start(local().build())) {
            broker.client().admin().createTopic("t", 1, 1);
            assertEquals(
                    0,
                    broker.client()
                            .producer()
                            .send("t", 0, null, new byte[1])
                            .join()
                            .offset());
        }
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList()) {
                String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
                assertEquals(file.equals(data) ? "r-x" : "---", mode.substring(6), file.toString());
            }
        }
    }

    /** The certificate has its issuer's name, as a self-signed one does. */
    private Path selfIssued(String name) {
        return DevelopmentCa.create(directory.resolve(name))
                .issue("Tidemark development CA", List.of(), Duration.ofDays(1));
    }

    private DevelopmentCa authority() {
        return DevelopmentCa.create(directory.resolve("ca"));
    }

    private BrokerConfig.Builder local() {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(data)
                .coordination("local:")
                .lanes(2)
                .segmentBytes(1 << 20)
                .reserveBytes(0);
    }

    private BrokerConfig onAllAddresses(SecurityConfig.Builder security) {
        return local().host("0.0.0.0")
                .advertisedHost("127.0.0.1")
                .security(security.build())
                .build();
    }

    private static Client connect(Broker broker, SecurityConfig.Builder security) {
        return Client.connect(
                broker.address(),
                ClientConfig.builder().security(security.build()).build());
    }
}
