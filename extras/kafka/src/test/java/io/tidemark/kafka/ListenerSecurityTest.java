package io.tidemark.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.coordination.Secret;
import io.tidemark.security.ClientAuth;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.security.internal.Scram;
import io.tidemark.security.internal.ScramClient;
import io.tidemark.security.internal.ScramLogin;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class ListenerSecurityTest {
    private static final String PASSWORD = "corrèct, horse=🐎";
    private static final String WRONG_PASSWORD = "Authentication failed: wrong user name or password";

    @TempDir
    Path root;

    /** Alice may use the topics that start with her name, and everybody may read those that start with "public". */
    private static boolean allows(Principal principal, Right right, ResourceType type, String name) {
        return type == ResourceType.TOPIC
                && ((principal.name().endsWith("alice") && name.startsWith("alice"))
                        || (right == Right.READ && name.startsWith("public")));
    }

    private SecurityConfig.Builder withLogins(SecurityConfig.Builder security) throws IOException {
        Path file = root.resolve("users");
        ScramCredentialsFile.at(file).put("alice", PASSWORD.toCharArray());
        ScramCredentialsFile.at(file).put("broker", PASSWORD.toCharArray());
        return security.credentialsFile(file).login("broker", Secret.of(PASSWORD));
    }

    private KafkaFixture start(int brokers, SecurityConfig.Builder security) {
        SecurityConfig built = security.authorizer(ListenerSecurityTest::allows).build();
        KafkaFixture cluster = KafkaFixture.start(
                root, brokers, config -> config.security(built).defaultReplicationFactor(1));
        cluster.client().admin().createTopic("alice", 1, 1);
        cluster.client().admin().createTopic("secret", 1, 1);
        return cluster;
    }

    private static Set<String> listTopics(Map<String, Object> properties) throws Exception {
        try (Admin admin = Admin.create(properties)) {
            return admin.listTopics().names().get();
        }
    }

    private static Errors lookUp(KafkaSocket socket, String topic) {
        return Errors.forCode(socket.call(MetadataApiTest.request(topic), 12, MetadataResponseData.class)
                .topics()
                .find(topic)
                .errorCode());
    }

    private static Errors handshake(KafkaSocket socket, String mechanism, int version) {
        return Errors.forCode(socket.call(
                        new SaslHandshakeRequestData().setMechanism(mechanism),
                        version,
                        SaslHandshakeResponseData.class)
                .errorCode());
    }

    private static void assertNotServed(KafkaSocket socket) {
        try (socket) {
            socket.send(MetadataApiTest.request(), 12);
            assertTrue(socket.isClosedByBroker());
        }
    }

    private static Map<String, Object> login(
            KafkaFixture cluster, DevelopmentCa ca, String mechanism, String user, String password) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        return cluster.properties(
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                ca.trustStore().toString(),
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=%s password=\"%s\";"
                        .formatted(module, user, password));
    }

    private static String rejection(Map<String, Object> properties) {
        return assertInstanceOf(
                        SaslAuthenticationException.class,
                        assertThrows(ExecutionException.class, () -> listTopics(properties))
                                .getCause())
                .getMessage();
    }

    private static KafkaSocket connectWithTls(KafkaFixture cluster, DevelopmentCa ca) throws Exception {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(ca.trustStore())) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return new KafkaSocket(cluster.broker(1).kafkaAddress().orElseThrow(), context.getSocketFactory());
    }

    @Test
    @Tag("slow")
    void shouldLogInOverTlsWithEveryMechanism() throws Exception {
        DevelopmentCa ca = DevelopmentCa.create(root);
        SecurityConfig.Builder security = withLogins(ca.config("broker").allowPlaintext(true));
        Path file = root.resolve("users");
        ScramCredentialsFile.at(file).put("old-alice", PASSWORD.toCharArray());
        Files.writeString(file, Files.readString(file).replaceAll("#sha512 old-alice .*", ""));
        try (KafkaFixture cluster = start(1, security.reloadInterval(Duration.ofMillis(10)))) {
            for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN")) {
                assertEquals(Set.of("alice"), listTopics(login(cluster, ca, mechanism, "alice", PASSWORD)));
                assertEquals(WRONG_PASSWORD, rejection(login(cluster, ca, mechanism, "alice", "wrong")));
            }
            assertEquals(WRONG_PASSWORD, rejection(login(cluster, ca, "PLAIN", "unknown", PASSWORD)));
            assertMissingKeysAreLogged(login(cluster, ca, "SCRAM-SHA-512", "old-alice", PASSWORD));
            assertPlainNeedsTls(cluster);
            assertRequestsWaitForThePasswordCheck(cluster, ca);
            assertRemovalAffectsOnlyNewLogins(cluster, ca, file);
        }
    }

    private static void assertMissingKeysAreLogged(Map<String, Object> properties) {
        Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.broker");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
        try {
            assertEquals(WRONG_PASSWORD, rejection(properties));
            assertTrue(
                    log.list.stream()
                            .map(ILoggingEvent::getFormattedMessage)
                            .anyMatch(line -> line.contains("tidemark user add") && line.contains("user=old-alice")),
                    log.list::toString);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
    }

    private static void assertPlainNeedsTls(KafkaFixture cluster) {
        try (KafkaSocket socket = cluster.connect(1)) {
            SaslHandshakeResponseData reply = socket.call(
                    new SaslHandshakeRequestData().setMechanism("PLAIN"), 1, SaslHandshakeResponseData.class);
            assertEquals(Errors.UNSUPPORTED_SASL_MECHANISM.code(), reply.errorCode());
            assertEquals(List.of("SCRAM-SHA-256", "SCRAM-SHA-512"), reply.mechanisms());
            assertTrue(socket.isClosedByBroker());
        }
    }

    private static void assertRequestsWaitForThePasswordCheck(KafkaFixture cluster, DevelopmentCa ca) throws Exception {
        for (String password : List.of(PASSWORD, "wrong")) {
            try (KafkaSocket socket = connectWithTls(cluster, ca)) {
                assertEquals(Errors.NONE, handshake(socket, "PLAIN", 0));
                byte[] token = ("alice\0alice\0" + password).getBytes(UTF_8);
                byte[] request = KafkaSocket.encode(MetadataApiTest.request("alice"), 12, 7);
                socket.write(ByteBuffer.allocate(2 * Integer.BYTES + token.length + request.length)
                        .putInt(token.length)
                        .put(token)
                        .putInt(request.length)
                        .put(request)
                        .array());
                if (password.equals(PASSWORD)) {
                    assertEquals(0, socket.readFrame().length);
                    assertEquals(7, ByteBuffer.wrap(socket.readFrame()).getInt());
                    assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, lookUp(socket, "secret"));
                } else {
                    assertTrue(socket.isClosedByBroker());
                }
            }
        }
    }

    private static Errors logInWithPlain(KafkaSocket socket) {
        assertEquals(Errors.NONE, handshake(socket, "PLAIN", 1));
        return Errors.forCode(socket.call(
                        new SaslAuthenticateRequestData().setAuthBytes(("\0old-alice\0" + PASSWORD).getBytes(UTF_8)),
                        2,
                        SaslAuthenticateResponseData.class)
                .errorCode());
    }

    private static void assertRemovalAffectsOnlyNewLogins(KafkaFixture cluster, DevelopmentCa ca, Path file)
            throws Exception {
        try (KafkaSocket open = connectWithTls(cluster, ca)) {
            assertEquals(Errors.NONE, logInWithPlain(open));
            ScramCredentialsFile.at(file).remove("old-alice");
            KafkaFixture.await("the reload", () -> {
                try (KafkaSocket later = assertDoesNotThrow(() -> connectWithTls(cluster, ca))) {
                    return logInWithPlain(later) == Errors.SASL_AUTHENTICATION_FAILED;
                }
            });
            assertEquals(Errors.NONE, lookUp(open, "alice"));
            assertEquals(Errors.ILLEGAL_SASL_STATE, handshake(open, "PLAIN", 1));
        }
    }

    @Test
    @Tag("slow")
    void shouldIdentifyClientsByCertificateAndRejectPlaintext() throws Exception {
        DevelopmentCa ca = DevelopmentCa.create(root);
        try (KafkaFixture cluster = start(1, ca.config("broker").clientAuth(ClientAuth.REQUIRED))) {
            assertEquals(
                    Set.of("alice"),
                    listTopics(cluster.properties(
                            "security.protocol",
                            "SSL",
                            "ssl.truststore.type",
                            "PEM",
                            "ssl.truststore.location",
                            ca.trustStore().toString(),
                            "ssl.keystore.type",
                            "PEM",
                            "ssl.keystore.location",
                            ca.issue("alice").toString())));
            assertNotServed(cluster.connect(1));
        }
    }

    @Test
    void shouldServeNothingBeforeALoginIsComplete() throws Exception {
        try (KafkaFixture cluster =
                        start(1, withLogins(SecurityConfig.builder()).enabledMechanisms(List.of(Scram.MECHANISM)));
                KafkaSocket unfinished = cluster.connect(1);
                KafkaSocket disabled = cluster.connect(1);
                KafkaSocket large = cluster.connect(1)) {
            assertNotServed(cluster.connect(1));
            assertEquals(Errors.NONE, handshake(unfinished, Scram.MECHANISM, 1));
            assertNotServed(unfinished);
            assertEquals(Errors.UNSUPPORTED_SASL_MECHANISM, handshake(disabled, "SCRAM-SHA-512", 1));
            assertTrue(disabled.isClosedByBroker());
            large.write(new byte[] {0, 1, 0, 0});
            assertTrue(large.isClosedByBroker());
        }
    }

    @Test
    void shouldForwardToTheControllerOnlyWhatThePrincipalMayDo() throws Exception {
        try (KafkaFixture cluster =
                        start(2, withLogins(SecurityConfig.builder()).allowAnonymous(true));
                KafkaSocket alice = cluster.connect(2);
                KafkaSocket anonymous = cluster.connect(2)) {
            ScramClient scram = new ScramClient(new ScramLogin("alice", PASSWORD.toCharArray()));
            assertEquals(Errors.NONE, handshake(alice, Scram.MECHANISM, 0));
            alice.writeFrame(scram.firstMessage());
            alice.writeFrame(scram.finalMessage(alice.readFrame()));
            scram.verify(alice.readFrame());

            KafkaFixture.await("the topic", () -> lookUp(alice, "alice-new") == Errors.NONE);
            for (String topic : List.of("secret", "absent", "public-new")) {
                assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, lookUp(alice, topic));
                assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, lookUp(anonymous, topic));
            }
            assertEquals(Errors.ILLEGAL_SASL_STATE, handshake(anonymous, Scram.MECHANISM, 1));
        }
    }
}
