package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Real members with the wrong directory, a restored one, or one of release 99287f3b. */
@ResourceLock(TestEnsemble.ONE_AT_A_TIME)
@Tag("slow")
class MemberIdentityTest {
    private static final CoordinationSecurity PLAIN = CoordinationSecurity.none();
    private static final String IDENTITY = "zookeeper/version-2/member.properties";

    @TempDir
    Path root;

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), text);
    }

    private static void assertRejected(String reason, Executable call) {
        assertContains(assertThrows(CoordinationException.class, call).getMessage(), reason);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }

    private static String awaitId(TestEnsemble ensemble, int id) {
        Await.until(() -> "an id", () -> !ensemble.greeting(id).ensemble().isEmpty());
        return ensemble.greeting(id).ensemble();
    }

    @Test
    @Tag("long")
    void shouldRejectTheDirectoryOfAnotherEnsembleOverTls() throws IOException {
        TestIdentity host = TestIdentity.create(root, "host", "ip:127.0.0.1");
        TlsConfig tls = TlsConfig.ofTrust(TlsStore.of(host.certificatePem())).withKey(TlsStore.of(host.bothPem()));
        try (TestEnsemble staging = new TestEnsemble(root.resolve("staging"), 3, PLAIN);
                TestEnsemble production = new TestEnsemble(root.resolve("production"), 3, PLAIN.with(tls))) {
            staging.up(1, 2, 3);
            staging.write("/test");
            staging.stopAll();
            // The later epoch would win every election.
            staging.up(2, 3);
            String stagingId = awaitId(staging, 3);
            Greeting stranger = staging.greeting(3);
            staging.stopAll();
            production.up(1, 2, 3);
            production.write("/orders");
            String productionId = awaitId(production, 1);
            production.stopAll();

            String uri = TestEnsemble.uri(production.ports);
            production.start(uri, production.config(3, staging.directory(3), Optional.empty()));
            production.start(1);
            production.assertWaits(1, "otherEnsembleId=" + stagingId);
            Await.done(production.start(2).joined());
            String failure = Await.value(production.failure).getMessage();
            assertContains(failure, "ensembleId=" + stagingId);
            assertContains(failure, "otherEnsembleId=" + productionId);
            assertTrue(production.holds("/orders"));
            assertFalse(production.holds("/test"));

            int leaders = 0;
            for (int port : production.ports.subList(0, 2)) {
                leaders += rejectsAtQuorumPort(port, tls, stranger) ? 1 : 0;
            }
            assertEquals(1, leaders);
        }
    }

    /** Returns false if nothing listens on the port, as on a follower. */
    private static boolean rejectsAtQuorumPort(int clientPort, TlsConfig tls, Greeting own) throws IOException {
        try (Socket socket = GreetingWire.newSocket(new TlsCache(tls))) {
            try {
                GreetingWire.connect(socket, new Member(0, 0, "127.0.0.1", clientPort - 1));
            } catch (IOException follower) {
                return false;
            }
            assertTrue(GreetingWire.exchange(socket, own).isForeignTo(own));
            assertEquals(-1, socket.getInputStream().read());
            return true;
        }
    }

    @Test
    void shouldGiveNoDataToAHostOfAnotherClusterAndGuardTheDirectory() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            String uri = TestEnsemble.uri(ensemble.ports);
            ensemble.start(uri, ensemble.config(1, ensemble.directory(1), Optional.of("ours")));
            ensemble.start(uri, ensemble.config(2, ensemble.directory(2), Optional.of("ours")));
            ensemble.up(3);
            assertEquals(Optional.of("ours"), ensemble.member(3).clusterId());
            ensemble.stop(3);

            ensemble.start(uri, ensemble.config(3, root.resolve("empty"), Optional.of("theirs")));
            String failure = Await.value(ensemble.failure).getMessage();
            assertContains(failure, "clusterId=theirs");
            assertContains(failure, "otherClusterId=ours");
            ensemble.stop(3);
            assertFalse(MemberDirectory.isUsed(root.resolve("empty/zookeeper")));

            Executable inAnother =
                    () -> ensemble.start(uri, ensemble.config(3, ensemble.directory(1), Optional.empty()));
            assertRejected("in use by another member", inAnother);
            ensemble.stopAll();
            assertRejected("belongs to another member: directoryMemberId=1, id=3", inAnother);

            Path file = ensemble.directory(1).resolve(IDENTITY);
            Files.writeString(file, Files.readString(file).replace("cluster=ours", "cluster=Ours"));
            assertRejected("checksum", () -> ensemble.start(1));
        }
    }

    // The link keeps the inode, as a disk snapshot does, so only member 3 can tell that the directory is old.
    @Test
    void shouldNotLetARevertedMemberRollBackAWrite() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.up(1, 2, 3);
            ensemble.write("/first");
            ensemble.stopAll();
            Path backup = root.resolve("backup");
            copy(ensemble.directory(1), backup);
            Files.delete(backup.resolve(IDENTITY));
            Files.createLink(backup.resolve(IDENTITY), ensemble.directory(1).resolve(IDENTITY));

            ensemble.up(1, 3);
            Greeting first = ensemble.greeting(1);
            Path third = ensemble.directory(3).resolve(IDENTITY);
            Await.until(
                    () -> "the mark",
                    () -> read(third).seenOf(first.member()) >= first.identity().mark());
            ensemble.stopAll();
            ensemble.up(1, 2);
            ensemble.write("/second");
            ensemble.stopAll();
            Files.move(ensemble.directory(1), root.resolve("lost"));
            Files.move(backup, ensemble.directory(1));

            ensemble.start(1);
            ensemble.start(3);
            ensemble.assertWaits(1, "is an older copy");
            // It remembers that without the witness.
            ensemble.stopAll();
            ensemble.start(1);
            ensemble.assertWaits(1, "is an older copy");
            ensemble.up(2, 3);
            ensemble.stopAll();
            ensemble.up(1, 3);
            assertTrue(ensemble.holds("/second"));
            assertFalse(ensemble.failure.isDone());
        }
    }

    private static Identity read(Path file) {
        try {
            return Identity.decode(Fields.parse(Files.readAllBytes(file)));
        } catch (IOException failed) {
            throw new AssertionError(failed);
        }
    }

    @Test
    void shouldLetCopiesVoteOnlyWithAllMembers() throws IOException {
        try (TestEnsemble original = new TestEnsemble(root.resolve("original"), 3, PLAIN);
                TestEnsemble restored = new TestEnsemble(root.resolve("restored"), 3, PLAIN)) {
            original.up(1, 2, 3);
            original.stopAll();
            original.up(1, 2);
            original.write("/key");
            original.stopAll();
            copy(root.resolve("original"), root.resolve("restored"));

            restored.start(3);
            restored.start(2);
            Await.done(restored.member(2).outage());
            restored.assertWaits(2, "is a copy, so it needs all members");
            restored.up(1);
            assertTrue(restored.holds("/key"));
        }
    }

    @Test
    void shouldContinueFromAMinorityOnlyByForce() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            Executable force = () -> Coordinations.forceNewEnsemble(
                    TestEnsemble.uri(ensemble.ports), ensemble.config(1, ensemble.directory(1), Optional.empty()));
            assertRejected("has no data", force);
            ensemble.up(1, 2, 3);
            ensemble.write("/key");
            String oldId = awaitId(ensemble, 1);
            assertRejected("in use", force);
            ensemble.stop(1);
            ensemble.write("/later");
            assertRejected("has a quorum", force);
            ensemble.stop(2);
            Await.until(() -> "no quorum", () -> !ensemble.greeting(3).hasQuorum());
            assertRejected("more recent data", force);
            ensemble.stop(3);

            Coordinations.forceNewEnsemble(
                    TestEnsemble.uri(ensemble.ports), ensemble.config(1, ensemble.directory(1), Optional.empty()));
            ensemble.up(1);
            assertNotEquals(oldId, ensemble.greeting(1).ensemble());
            ensemble.start(2);
            assertContains(Await.value(ensemble.failure).getMessage(), "continued without this member");
            assertTrue(ensemble.holds("/key"));
            assertFalse(ensemble.holds("/later"));
        }
    }

    // The directories of release 99287f3b have no identity file.
    @Test
    void shouldStartAStoppedEnsembleWithoutIdentities() throws Exception {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.up(1, 2, 3);
            ensemble.write("/key");
            String id = awaitId(ensemble, 1);
            ensemble.stopAll();
            for (int member = 1; member <= 3; member++) {
                Files.delete(ensemble.directory(member).resolve(IDENTITY));
            }
            ensemble.up(1, 2, 3);
            assertEquals(id, awaitId(ensemble, 3));
            assertTrue(ensemble.holds("/key"));
        }
    }
}
