package io.tidemark.coordination.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchView;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, access lists, SASL and certificates, right and wrong, with real servers. */
@Tag("slow")
class ZkSecurityTest {
    private static final byte[] VALUE = "v".getBytes(StandardCharsets.UTF_8);
    private static final Key KEY = Key.of("/dir/key");
    private static final String PASSWORD = "known-to-members";
    private static final Duration TTL = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private static Txn create(Key key) {
        return Txn.builder().create(key, VALUE).build();
    }

    private static CoordinationConfig.Builder config() {
        return CoordinationConfig.builder().operationTimeout(Await.DEADLINE);
    }

    private static CoordinationConfig user(String name, String password) {
        return config().credentials(Credentials.password(name, Secret.of(password)))
                .build();
    }

    private static CoordinationConfig sasl(String name, String password) {
        return config().credentials(Credentials.sasl(name, Secret.of(password))).build();
    }

    private static CoordinationConfig tls(TlsConfig tls) {
        return config().tls(tls).build();
    }

    /** Writes, reads, watches and holds an ephemeral key. */
    private static void assertServes(Coordination client) {
        // Under load the connection may drop before the reply, so retry.
        Await.until(() -> "a reply to a write", () -> isReplied(client.commit(create(KEY))));
        assertTrue(Await.value(client.get(KEY, ReadMode.LINEARIZABLE)).isPresent());
        WatchView view = new WatchView();
        Await.done(client.watch(Key.ROOT, view).ready());
        Session session = Await.value(client.openSession(TTL));
        Txn mine =
                Txn.builder().createEphemeral(Key.of("/mine"), VALUE, session).build();
        assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(mine)));
        Await.until(() -> "the watch to see the key", () -> view.values().containsKey("/mine"));
        Await.done(session.closeAsync());
    }

    private static void assertDenied(CompletionStage<?> call) {
        String text =
                String.valueOf(Await.failure(AccessDeniedException.class, call).getMessage());
        assertFalse(text.contains(PASSWORD), text);
        assertTrue(text.contains("servers=127.0.0.1:"), text);
    }

    private static void assertAllDenied(Coordination client) {
        Version foreign = new Version(1, 1, 1);
        assertDenied(client.get(KEY, ReadMode.LINEARIZABLE));
        assertDenied(client.list(KEY.parent(), ReadMode.LINEARIZABLE));
        assertDenied(client.commit(Txn.builder().update(KEY, VALUE, foreign).build()));
        assertDenied(client.commit(Txn.builder().delete(KEY, foreign).build()));
        assertDenied(client.commit(create(KEY.parent().child("other"))));
        assertDenied(client.commit(create(KEY.parent().child("deep").child("other"))));
        assertDenied(client.commit(create(Key.of("/other/deep"))));
        Await.failure(
                AccessDeniedException.class,
                client.watch(Key.ROOT, new WatchView()).ready());
    }

    // Clients with another password, another user or no credentials are denied.
    @Test
    void shouldKeepTheNodesOfAUserFromOthers() {
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory)) {
            try (Coordination client = Coordinations.open(server.uri("/apps/test"), user("member", PASSWORD))) {
                assertServes(client);
            }
            try (Coordination again = Coordinations.open(server.uri("/apps/test"), user("member", PASSWORD))) {
                assertTrue(Await.value(again.get(KEY, ReadMode.LINEARIZABLE)).isPresent());
            }
            for (CoordinationConfig wrong :
                    List.of(user("member", "wrong"), user("nobody", PASSWORD), config().build())) {
                try (Coordination client = Coordinations.open(server.uri("/apps/test"), wrong)) {
                    assertAllDenied(client);
                }
            }
            // Ancestors of the chroot remain open to other users.
            try (Coordination neighbour = Coordinations.open(server.uri("/apps/other"), user("nobody", "own"))) {
                assertServes(neighbour);
            }
        }
    }

    @Test
    void shouldReauthenticateAfterReconnecting() {
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory);
                Coordination client = Coordinations.open(server.uri("/test"), user("member", PASSWORD))) {
            WatchView view = new WatchView();
            Await.done(client.watch(Key.ROOT, view).ready());
            Session session = Await.value(client.openSession(TTL));
            server.stop();
            Await.until(() -> "session is suspended", () -> session.state() == Session.State.SUSPENDED);
            server.start();
            Await.until(() -> "session is back", () -> session.state() == Session.State.CONNECTED);
            Txn txn = Txn.builder().createEphemeral(KEY, VALUE, session).build();
            assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(txn)));
            Await.until(() -> "the watch to see the key", () -> view.values().containsKey(KEY.path()));
        }
    }

    // The connection stays up, because ZooKeeper treats the wrong password as that of another user.
    @Test
    void shouldUseACorrectedDigestPassword() {
        AtomicReference<String> password = new AtomicReference<>("wrong");
        CoordinationConfig changing = config().credentials(Credentials.password("member", Secret.from(password::get)))
                .build();
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory);
                Coordination owner = Coordinations.open(server.uri("/test"), user("member", PASSWORD));
                Coordination client = Coordinations.open(server.uri("/test"), changing)) {
            Await.value(owner.commit(create(KEY)));
            WatchView view = new WatchView();
            assertDenied(client.watch(Key.ROOT, view).ready());
            password.set(PASSWORD);
            Await.until(() -> "the watch to see the key", () -> view.has(KEY));
        }
    }

    // The server sends no event for the new ACL, nor for a key that the client may not read.
    @Test
    void shouldResynchronizeAWatchAfterItsAclWasRevoked() {
        String member = "member:" + PASSWORD;
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory);
                Coordination client = Coordinations.open(server.uri("/test"), user("member", PASSWORD));
                Coordination other = Coordinations.open(server.uri("/test"), user("other", "own"))) {
            Await.value(client.commit(create(KEY)));
            WatchView view = new WatchView();
            Watch watch = client.watch(Key.ROOT, view);
            Await.done(watch.ready());
            ZkAdmin.changeOwner(server.servers(), "/test", member, "other:own");
            Await.value(other.commit(create(Key.of("/unseen"))));
            Await.until(() -> "an interruption", () -> watch.interruption().isPresent());
            assertInstanceOf(AccessDeniedException.class, watch.interruption().orElseThrow());
            ZkAdmin.changeOwner(server.servers(), "/test", "other:own", member);
            Await.until(() -> "the watch to see the key", () -> view.has(Key.of("/unseen")));
        }
    }

    // The server requires SASL.
    @Test
    void shouldAuthenticateWithSasl() {
        try (ZkProcess server = ZkProcess.alone(directory)
                .withSasl(Map.of("member", PASSWORD, "other", "known-to-others"))
                .withProperty("zookeeper.sessionRequireClientSASLAuth", "true")
                .start()) {
            AtomicReference<String> password = new AtomicReference<>(PASSWORD);
            CoordinationConfig right = config().credentials(Credentials.sasl("member", Secret.from(password::get)))
                    .build();
            try (Coordination client = Coordinations.open(server.uri("/test"), right)) {
                assertServes(client);
                WatchView view = new WatchView();
                Await.done(client.watch(Key.ROOT, view).ready());
                Session session = Await.value(client.openSession(TTL));
                server.kill();
                Await.until(() -> "session is suspended", () -> session.state() == Session.State.SUSPENDED);
                server.start();
                Await.until(() -> "session is back", () -> session.state() == Session.State.CONNECTED);
                Txn txn = Txn.builder()
                        .createEphemeral(Key.of("/later"), VALUE, session)
                        .build();
                assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(txn)));
                Await.until(
                        () -> "the watch to see the key", () -> view.values().containsKey("/later"));
            }
            try (Coordination other = Coordinations.open(server.uri("/test"), sasl("other", "known-to-others"))) {
                assertAllDenied(other);
            }
            for (CoordinationConfig wrong : List.of(
                    sasl("member", "wrong"), sasl("nobody", PASSWORD), user("member", PASSWORD), config().build())) {
                try (Coordination client = Coordinations.open(server.uri("/test"), wrong)) {
                    assertDenied(client.commit(create(KEY)));
                    assertDenied(client.openSession(TTL));
                    Await.failure(
                            AccessDeniedException.class,
                            client.watch(Key.ROOT, new WatchView()).ready());
                }
            }
            // A rejection is temporary: the password is read again.
            password.set("wrong");
            try (Coordination client = Coordinations.open(server.uri("/test"), right)) {
                assertDenied(client.get(KEY, ReadMode.LINEARIZABLE));
                password.set(PASSWORD);
                Await.until(() -> "access", () -> isServed(client));
            }
        }
    }

    private static boolean isServed(Coordination client) {
        return isReplied(client.get(KEY, ReadMode.LINEARIZABLE));
    }

    private static boolean isReplied(CompletionStage<?> call) {
        Await.until(() -> "the end of a call", call.toCompletableFuture()::isDone);
        return !call.toCompletableFuture().isCompletedExceptionally();
    }

    // Falling back to no authentication would leave the nodes unprotected.
    @Test
    void shouldRejectAServerWithoutSasl() {
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory);
                Coordination client = Coordinations.open(server.uri("/test"), sasl("member", PASSWORD))) {
            assertDenied(client.commit(create(KEY)));
        }
    }

    // The server's certificate is trusted, from PEM and from PKCS12; another one is not.
    @Test
    void shouldEncryptToATrustedServerOnly() {
        TestIdentity own = TestIdentity.create(directory, "server", "ip:127.0.0.1");
        TestIdentity stranger = TestIdentity.create(directory, "stranger", "ip:127.0.0.1");
        try (ZkProcess server = ZkProcess.alone(directory.resolve("zk"))
                .withTls(own, own, "none")
                .start()) {
            TlsConfig right = TlsConfig.ofTrust(TlsStore.of(own.certificatePem()));
            try (Coordination client = Coordinations.open(server.uri("/pem"), tls(right))) {
                assertServes(client);
            }
            TlsStore pkcs12 = TlsStore.of(own.trustPkcs12(), Secret.of(TestIdentity.PASSWORD));
            CoordinationConfig both = config().tls(TlsConfig.ofTrust(pkcs12))
                    .credentials(Credentials.password("member", Secret.of(PASSWORD)))
                    .build();
            try (Coordination client = Coordinations.open(server.uri("/p12"), both)) {
                assertServes(client);
            }
            TlsConfig wrong = TlsConfig.ofTrust(TlsStore.of(stranger.certificatePem()));
            for (TlsConfig untrusting : List.of(wrong, TlsConfig.ofJdkTrust())) {
                try (Coordination client = Coordinations.open(server.uri("/no"), tls(untrusting))) {
                    assertDenied(client.commit(create(KEY)));
                    assertDenied(client.openSession(TTL));
                }
            }
        }
    }

    // ZooKeeper's client cannot disable host name verification, so that setting is rejected.
    @Test
    void shouldCheckTheHostName() {
        TestIdentity elsewhere = TestIdentity.create(directory, "elsewhere", "dns:elsewhere.example");
        try (ZkProcess server = ZkProcess.alone(directory.resolve("zk"))
                .withTls(elsewhere, elsewhere, "none")
                .start()) {
            TlsConfig checked = TlsConfig.ofTrust(TlsStore.of(elsewhere.certificatePem()));
            try (Coordination client = Coordinations.open(server.uri("/no"), tls(checked))) {
                assertDenied(client.commit(create(KEY)));
            }
            CoordinationConfig blind = tls(checked.withoutHostnameCheck());
            assertThrows(IllegalArgumentException.class, () -> Coordinations.open(server.uri("/no"), blind));
        }
    }

    @Test
    void shouldAuthenticateWithAClientCertificate() {
        TestIdentity own = TestIdentity.create(directory, "server", "ip:127.0.0.1");
        TestIdentity member = TestIdentity.create(directory, "member", "dns:member");
        TestIdentity stranger = TestIdentity.create(directory, "stranger", "dns:stranger");
        try (ZkProcess server = ZkProcess.alone(directory.resolve("zk"))
                .withTls(own, member, "need")
                .start()) {
            TlsConfig none = TlsConfig.ofTrust(TlsStore.of(own.certificatePem()));
            try (Coordination client =
                    Coordinations.open(server.uri("/pem"), tls(none.withKey(TlsStore.of(member.bothPem()))))) {
                assertServes(client);
            }
            TlsStore pkcs12 = TlsStore.of(member.pkcs12(), Secret.of(TestIdentity.PASSWORD));
            try (Coordination client = Coordinations.open(server.uri("/p12"), tls(none.withKey(pkcs12)))) {
                assertServes(client);
            }
            for (TlsConfig wrong : List.of(none, none.withKey(TlsStore.of(stranger.bothPem())))) {
                try (Coordination client = Coordinations.open(server.uri("/no"), tls(wrong))) {
                    assertDenied(client.commit(create(KEY)));
                }
            }
        }
    }

    @Test
    void shouldNameFilesThatCannotBeRead() {
        TlsConfig missing = TlsConfig.ofTrust(TlsStore.of(directory.resolve("missing.pem")));
        Credentials hidden = Credentials.password("member", Secret.file(directory.resolve("missing-password")));
        for (CoordinationConfig unusable :
                List.of(tls(missing), config().credentials(hidden).build())) {
            try (Coordination client = Coordinations.open("zk://127.0.0.1:1/", unusable)) {
                String text = String.valueOf(Await.failure(CoordinationException.class, client.get(KEY, ReadMode.LOCAL))
                        .getMessage());
                assertTrue(text.contains(directory.resolve("missing").toString()), text);
            }
        }
    }

    // A URI ends up in logs, so that it must not hold a user; what it held is not repeated.
    @Test
    void shouldRejectAUserInTheUri() {
        IllegalArgumentException rejected = assertThrows(
                IllegalArgumentException.class,
                () -> Coordinations.open("zk://member:" + PASSWORD + "@127.0.0.1:1/", CoordinationConfig.defaults()));
        assertFalse(String.valueOf(rejected.getMessage()).contains(PASSWORD));
        assertEquals(null, rejected.getCause());
    }
}
