package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Secret;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.internal.TlsCache;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Real members in this JVM. */
@ResourceLock(TestEnsemble.ONE_AT_A_TIME)
@Tag("slow")
class EmbeddedEnsembleTest {
    private static final CoordinationSecurity PLAIN = CoordinationSecurity.none();
    private static final Key KEY = Key.of("/key");

    @TempDir
    Path root;

    private static void write(Coordination client) {
        Txn create = Txn.builder().create(KEY, new byte[1]).build();
        assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(create)));
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), text);
    }

    /** ZooKeeper logs other warnings at each start and stop, however it is embedded. */
    private static void assertNoAvoidableWarning(List<String> logged) {
        assertTrue(logged.stream().anyMatch(line -> line.startsWith("WARN org.apache.zookeeper")), logged::toString);
        Pattern avoidable =
                Pattern.compile("maxCnxns|configFilename|txnLogSyncEnabled=false|while waiting for new message");
        assertEquals(List.of(), logged.stream().filter(avoidable.asPredicate()).toList());
    }

    private static void assertWaits(CoordinationServer member, String reason) {
        Await.done(member.outage());
        Await.until(member::waitingFor, () -> member.waitingFor().contains(reason));
        assertFalse(member.joined().toCompletableFuture().isDone());
    }

    // Members 1 and 2 have the write. Member 2 is wiped, and would form a majority with member 3, which lacks it.
    @Test
    void shouldNotLetAWipedMemberRollBackAWrite() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            List.of(3, 1, 2).forEach(ensemble::start);
            ensemble.awaitJoined();
            ensemble.stop(3);
            ensemble.stop(2);
            ensemble.stop(1);
            List.of(1, 2).forEach(ensemble::start);
            ensemble.awaitJoined();
            try (Coordination client = ensemble.connect(PLAIN)) {
                write(client);
            }
            ensemble.stop(1);
            ensemble.stop(2);
            Files.move(ensemble.directory(2), root.resolve("lost"));

            ensemble.start(3);
            assertWaits(ensemble.start(2), "unreachable=[127.0.0.1:" + ensemble.ports.get(0) + "]; this member has no");

            ensemble.start(1);
            ensemble.awaitJoined();
            // The wiped member votes again, and has the write.
            ensemble.stop(1);
            ensemble.stop(2);
            Await.done(ensemble.start(2).joined());
            try (Coordination client = ensemble.connect(PLAIN)) {
                assertTrue(Await.value(client.get(KEY, ReadMode.LINEARIZABLE)).isPresent());
            }
            ensemble.stop(2);
            assertEquals(List.of(), ensemble.threads(2));
            assertFalse(ensemble.failure.isDone());
        }
    }

    @Test
    void shouldLogNoErrorOrAvoidableWarningInARollingRestart() {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.up(1, 2, 3);
            Runnable rollingRestart = () -> List.of(1, 2, 3).forEach(id -> {
                ensemble.stop(id);
                if (id == 1) {
                    // Member 1 misses more transactions than the leader keeps in memory.
                    try (Coordination client = ensemble.connect(PLAIN)) {
                        for (int key = 0; key < 20; key++) {
                            MemberMain.create(client, key, 1);
                        }
                    }
                }
                ensemble.up(id);
                Await.until(
                        () -> "all members to serve",
                        () -> Stream.of(1, 2, 3)
                                .allMatch(each -> ensemble.greeting(each).servingMs() >= 0));
            });
            List<String> logged = ensemble.loggedDuring(rollingRestart);
            assertNoAvoidableWarning(logged);
            // These members return during the election, so a follower can choose a leader that then does not win.
            logged.removeIf(line -> line.startsWith("WARN") || line.contains(".Learner: "));
            assertEquals(List.of(), logged);
        }
    }

    // Four empty members cannot tell a first start from the loss of their disks.
    @Test
    void shouldStartANewEnsembleOnlyWithAllMembers() {
        try (TestEnsemble ensemble = new TestEnsemble(root, 5, PLAIN)) {
            List.of(5, 1, 4).forEach(ensemble::start);
            assertWaits(ensemble.start(2), "needs all members");
            ensemble.start(3);
            ensemble.awaitJoined();
        }
    }

    @Test
    void shouldRequireACertificateOnEveryPort() throws IOException {
        TestIdentity identity = TestIdentity.create(root, "host", "ip:127.0.0.1");
        TlsConfig anonymous = TlsConfig.ofTrust(TlsStore.of(identity.certificatePem()));
        CoordinationSecurity security = PLAIN.with(anonymous.withKey(TlsStore.of(identity.bothPem())));
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, security)) {
            List.of(1, 2, 3).forEach(ensemble::start);
            ensemble.awaitJoined();
            try (Coordination client = ensemble.connect(PLAIN.with(anonymous))) {
                Await.failure(AccessDeniedException.class, client.get(KEY, ReadMode.LINEARIZABLE));
            }
            int rejections = 0;
            for (int port : ensemble.ports) {
                rejections += rejections(anonymous, port + 1) + rejections(anonymous, port + 2);
            }
            assertEquals(4, rejections, "three election ports and the leader's quorum port");
            try (Coordination client = ensemble.connect(security)) {
                write(client);
            }
            // The election ports still accept members.
            assertNoAvoidableWarning(ensemble.loggedDuring(() -> {
                ensemble.stop(1);
                assertEquals(List.of(), ensemble.threads(1));
                Await.done(ensemble.start(1).joined());
            }));
        }
        assertEquals(
                List.of(),
                System.getProperties().stringPropertyNames().stream()
                        .filter(name -> name.matches("zookeeper\\.(ssl|authProvider|serverCnxnFactory).*"))
                        .toList());
    }

    // Every connection after the renewal needs the new key, because the trust store then lacks the old certificate.
    @Test
    @Tag("long")
    void shouldOpenTheKeyStoreOncePerRenewal() throws IOException {
        TestIdentity old = TestIdentity.create(root, "old", "ip:127.0.0.1");
        TestIdentity renewed = TestIdentity.create(root, "renewed", "ip:127.0.0.1");
        Path key = Files.copy(old.pkcs12(), root.resolve("key.p12"));
        Path trust = Files.copy(old.certificatePem(), root.resolve("trust.pem"));
        AtomicInteger openings = new AtomicInteger();
        Secret counted = Secret.from(() -> {
            openings.incrementAndGet();
            return TestIdentity.PASSWORD;
        });
        TlsConfig tls = TlsConfig.ofTrust(TlsStore.of(trust)).withKey(TlsStore.of(key, counted));
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN.with(tls))) {
            ensemble.up(1, 2, 3);
            assertEquals(3, openings.get());
            ensemble.stop(3);
            Files.move(renewed.pkcs12(), key, StandardCopyOption.ATOMIC_MOVE);
            Files.move(renewed.certificatePem(), trust, StandardCopyOption.ATOMIC_MOVE);
            ensemble.up(3);
            Await.until(openings::toString, () -> openings.get() >= 6);
            assertEquals(6, openings.get());
            ensemble.write("/renewed");
        }
    }

    /** Returns 1 if the port speaks TLS and rejects the client, and 0 if nothing listens there. */
    private static int rejections(TlsConfig tls, int port) throws IOException {
        try (SSLSocket socket = new TlsPeerSockets(new TlsCache(tls)).createSSLSocket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            // In TLS 1.3 the client's handshake ends before the server checks the certificate.
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            assertThrows(IOException.class, socket::startHandshake);
            return 1;
        } catch (ConnectException notTheLeader) {
            return 0;
        }
    }

    @Test
    void shouldRejectATakenPort() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            for (int port = ensemble.ports.get(0); port < ensemble.ports.get(0) + 3; port++) {
                try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                    assertContains(
                            assertThrows(CoordinationException.class, () -> ensemble.start(1))
                                    .getMessage(),
                            "cannot listen: address=127.0.0.1:" + taken.getLocalPort());
                }
                assertEquals(List.of(), ensemble.threads(1));
            }
        }
    }

    @Test
    void shouldRejectHostsWithDifferentLists() {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.start(1);
            ensemble.start(2, List.of(ensemble.ports.get(0), ensemble.ports.get(1), TestEnsemble.threeFreePorts()));
            assertContains(Await.value(ensemble.failure).getMessage(), "another host has a different member list");
        }
    }
}
