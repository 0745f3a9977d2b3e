package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.AuthenticationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.SecretLeaks;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.Replica;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletionException;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("slow")
class LoginTest {
    private static final String PASSWORD = "öpen-sesame";
    private static final String OTHER_PASSWORD = "other-sesame";
    private static final Duration LONG = Duration.ofMinutes(10);

    private final Path directory;
    private final Path file;
    private final ScramCredentialsFile users;
    private final Cluster cluster;

    LoginTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        file = directory.resolve("users");
        users = ScramCredentialsFile.at(file);
        users.put("app", PASSWORD.toCharArray());
        cluster = new Cluster(directory);
        cluster.lanes(2);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldServeOnlyLoggedInAndEmbeddedClientsOnEveryLane() {
        start(1, required()).client().admin().createTopic("t", 2, 1);
        try (Client client = connect(login("app", PASSWORD))) {
            assertEquals(0, send(client.producer(), 0));
            assertEquals(0, send(client.producer(), 1));
        }
        assertRejected(login("app", OTHER_PASSWORD), "wrong user name or password");
        assertRejected(login("nobody", PASSWORD), "wrong user name or password");
        assertRejected(SecurityConfig.builder(), "requires a login");
    }

    @Test
    void shouldNeverFallBackToAnonymous() {
        start(1, SecurityConfig.builder());
        assertRejected(login("app", PASSWORD), "accepts no logins");
        cluster.close(1);
        start(1, required().allowAnonymous(true));
        connect(SecurityConfig.builder()).close();
        assertRejected(login("app", OTHER_PASSWORD), "wrong user name or password");
    }

    @Test
    void shouldFailCallsWhileThePasswordIsOutdatedAndThenRecover() throws IOException {
        start(1, required()).client().admin().createTopic("t", 1, 1);
        Path password = Files.writeString(directory.resolve("password"), PASSWORD + "\r\n");
        try (Client client = connect(SecurityConfig.builder().login("app", Secret.file(password)))) {
            Producer producer = client.producer();
            Consumer consumer = client.consumer();
            assertEquals(0, send(producer, 0));
            consumer.assign("t", 0);
            consumer.seek("t", 0, 1);
            cluster.close(1);
            users.put("app", OTHER_PASSWORD.toCharArray());
            start(1, required());

            assertThrows(AuthenticationException.class, () -> client.admin().listTopics());
            assertThrows(AuthenticationException.class, () -> client.admin().createTopic("u", 1, 1));
            assertThrows(AuthenticationException.class, () -> client.admin().describeConsumerGroup("g"));
            assertThrows(AuthenticationException.class, () -> client.consumer().assign("u", 0));
            assertThrows(AuthenticationException.class, () -> consumer.poll(LONG));
            assertFalse(assertThrows(AuthenticationException.class, () -> send(producer, 0))
                    .outcomeUnknown());

            Files.writeString(password, OTHER_PASSWORD);
            awaitAccepted(() -> assertEquals(1, send(producer, 0)));
            awaitAccepted(() -> assertEquals(1, consumer.poll(LONG).get(0).offset()));
        }
    }

    @Test
    void shouldRejectAHelloWithoutACompleteLoginAndStillIdentifyItself() throws IOException {
        start(1, required()).client().admin().createTopic("t", 1, 1);
        for (Role role : Role.values()) {
            for (boolean startsLogin : List.of(false, true)) {
                try (Socket socket = open()) {
                    if (startsLogin) {
                        startLogin(socket);
                    }
                    MessageWriter writer = new MessageWriter();
                    writer.hello()
                            .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                            .role((short) role.code())
                            .lane(startsLogin ? 1 : 0)
                            .brokerId(2)
                            .clusterId("");
                    MutableDirectBuffer bytes = call(socket, writer);
                    var reply = new MessageReader().helloReply(bytes, 0, bytes.capacity());
                    assertEquals(ErrorCode.AUTHENTICATION_FAILED, ErrorCode.of(reply.code()));
                    // A probe would take any other incarnation as evidence of a death.
                    assertEquals(cluster.controller(), new Replica(reply.brokerId(), reply.incarnation()));
                    assertEquals(-1, socket.getInputStream().read());
                }
            }
        }
    }

    @Test
    void shouldLimitFramesDuringTheLogin() throws IOException {
        cluster.start(1, config -> config.security(required().build()).handshakeTimeout(BEYOND_DEADLINE));
        try (Socket socket = open()) {
            startLogin(socket);
            new DataOutputStream(socket.getOutputStream()).writeInt(Integer.reverseBytes(64 * 1024));
            assertEquals(-1, socket.getInputStream().read());
        }
    }

    @Test
    void shouldReloadUsersAndRevealNoSecret() throws IOException {
        String text = Files.readString(file).strip();
        String serverKey = text.substring(text.lastIndexOf(':') + 1);
        try (SecretLeaks leaks = SecretLeaks.watch("sesame", serverKey)) {
            SecurityConfig.Builder security = required().login("app", Secret.of(PASSWORD));
            start(1, security);
            LoggerFactory.getLogger(LoginTest.class)
                    .debug(
                            "{} {}",
                            cluster.config(1).security(security.build()).build(),
                            ClientConfig.builder().security(security.build()).build());
            leaks.check(assertRejected(login("new", OTHER_PASSWORD), "wrong"));
            users.put("new", OTHER_PASSWORD.toCharArray());
            awaitAccepted(() -> connect(login("new", OTHER_PASSWORD)).close());
            users.remove("new");
            Cluster.await(
                    "the removal applies",
                    () -> !isAccepted(
                            () -> connect(login("new", OTHER_PASSWORD)).close()));

            leaks.check(assertCannotStart(required().login("app", Secret.of(OTHER_PASSWORD)), "own user and password"));
            BrokerSecurity loaded = BrokerSecurity.open(security.build());
            Files.writeString(file, "new=" + OTHER_PASSWORD, StandardOpenOption.APPEND);
            loaded.reload();
            connect(login("app", PASSWORD)).close();
            leaks.check(assertCannotStart(required(), "line=5"));
            for (String key : List.of("sasl.password", "sasl.passwrod", "sasl.jaas.config", "ssl.key.password")) {
                Properties properties = new Properties();
                properties.setProperty(key, PASSWORD);
                leaks.check(assertThrows(IllegalArgumentException.class, () -> BrokerConfig.from(properties)));
            }
            cluster.close(1);
            assertTrue(leaks.lines() > 0);
            leaks.assertNone();
        }
    }

    @Test
    void shouldNotStartAClusterWhoseBrokersWouldRejectEachOther() {
        assertContains(
                "reject each other",
                assertThrows(
                        BrokerStartException.class,
                        () -> cluster.start(
                                1,
                                config -> config.coordination("zk://127.0.0.1:1/unused")
                                        .security(required().build()))));
    }

    private SecurityConfig.Builder required() {
        return SecurityConfig.builder().credentialsFile(file).reloadInterval(Duration.ofMillis(10));
    }

    private static SecurityConfig.Builder login(String user, String password) {
        return SecurityConfig.builder().login(user, Secret.of(password));
    }

    private Broker start(int id, SecurityConfig.Builder security) {
        return cluster.start(id, config -> config.security(security.build()));
    }

    /** The timeouts exceed the test's, so only prompt failures pass. */
    private Client connect(SecurityConfig.Builder security) {
        return Client.connect(
                cluster.addresses(),
                ClientConfig.builder()
                        .connectTimeout(LONG)
                        .requestTimeout(LONG)
                        .security(security.build())
                        .build());
    }

    private static long send(Producer producer, int partition) {
        try {
            return producer.send("t", partition, null, new byte[1]).join().offset();
        } catch (CompletionException e) {
            throw e.getCause() instanceof AuthenticationException rejected ? rejected : e;
        }
    }

    private Throwable assertRejected(SecurityConfig.Builder security, String reason) {
        return assertContains(reason, assertThrows(AuthenticationException.class, () -> connect(security)));
    }

    private Throwable assertCannotStart(SecurityConfig.Builder security, String reason) {
        return assertContains(reason, assertThrows(BrokerStartException.class, () -> start(2, security)));
    }

    private static Throwable assertContains(String text, Throwable failure) {
        assertTrue(failure.toString().contains(text), failure::toString);
        return failure;
    }

    private static void awaitAccepted(Runnable call) {
        Cluster.await("the login succeeds", () -> isAccepted(call));
    }

    private static boolean isAccepted(Runnable call) {
        try {
            call.run();
            return true;
        } catch (AuthenticationException e) {
            return false;
        }
    }

    private Socket open() throws IOException {
        String address = cluster.addresses();
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), Integer.parseInt(address.substring(address.indexOf(':') + 1)));
        socket.setSoTimeout((int) DEADLINE.toMillis());
        return socket;
    }

    private static void startLogin(Socket socket) throws IOException {
        byte[] first = "n,,n=app,r=x".getBytes(StandardCharsets.UTF_8);
        MessageWriter writer = new MessageWriter();
        writer.loginRequest().mechanism("SCRAM-SHA-256").putToken(first, 0, first.length);
        MutableDirectBuffer reply = call(socket, writer);
        assertEquals(
                0, new MessageReader().loginReply(reply, 0, reply.capacity()).code());
    }

    private static MutableDirectBuffer call(Socket socket, MessageWriter request) throws IOException {
        socket.getOutputStream().write(FrameMutator.frame(request.copy(), new byte[0]));
        DataInputStream input = new DataInputStream(socket.getInputStream());
        input.skipNBytes(Integer.BYTES);
        return Buffers.wrap(input.readNBytes(Integer.reverseBytes(input.readInt())));
    }
}
