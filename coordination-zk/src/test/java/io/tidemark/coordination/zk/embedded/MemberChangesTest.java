package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationMembers;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Changes the members of real ensembles in this JVM. */
@Timeout(300)
@ResourceLock(TestEnsemble.ONE_AT_A_TIME)
@Tag("slow")
class MemberChangesTest {
    private static final CoordinationSecurity PLAIN = CoordinationSecurity.none();
    private static final Duration PATIENT = Await.DEADLINE;
    private static final Duration ONE_ATTEMPT = Duration.ofMillis(100);

    @TempDir
    Path root;

    private static String address(TestEnsemble ensemble, int id) {
        return "127.0.0.1:" + ensemble.ports.get(id - 1);
    }

    private static String uri(TestEnsemble ensemble, Integer... ids) {
        return TestEnsemble.uri(List.of(ids).stream()
                        .map(id -> ensemble.ports.get(id - 1))
                        .toList())
                + List.of(ids).stream().map(String::valueOf).collect(Collectors.joining(",", "?ids=", ""));
    }

    private static void start(TestEnsemble ensemble, String uri, Integer... ids) {
        for (int id : ids) {
            ensemble.start(uri, ensemble.config(id, ensemble.directory(id), Optional.empty()));
        }
    }

    private static CoordinationConfig waiting(Duration timeout) {
        return CoordinationConfig.builder().operationTimeout(timeout).build();
    }

    private static List<Integer> ids(CoordinationMembers members) {
        return members.list().stream().map(EnsembleMember::id).sorted().toList();
    }

    private static void assertFails(Class<? extends Exception> kind, String reason, Executable call) {
        String text = assertThrows(kind, call).getMessage();
        assertTrue(text.contains(reason), text);
    }

    @Test
    @Tag("long")
    void shouldGrowFromOneToFiveAndKeepASessionWithoutTheFirstMember() throws IOException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 5, PLAIN)) {
            String first = uri(ensemble, 1);
            start(ensemble, first, 1);
            ensemble.awaitJoined();
            CoordinationMembers members = Coordinations.members(first, waiting(PATIENT));
            assertFails(IllegalArgumentException.class, "only member", () -> members.remove(1));
            assertFails(
                    CoordinationException.class,
                    "the new member does not reply",
                    () -> Coordinations.members(first, waiting(ONE_ATTEMPT)).add(2, address(ensemble, 2)));
            try (Coordination client = Coordinations.open("zk://" + address(ensemble, 1) + "/t", waiting(PATIENT))) {
                Session session = Await.value(client.openSession(PATIENT));
                Key held = Key.of("/held");
                Txn hold = Txn.builder()
                        .createEphemeral(held, new byte[1], session)
                        .build();
                assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(hold)));

                start(ensemble, uri(ensemble, 1, 2, 3), 2, 3);
                ensemble.assertWaits(2, "tidemark coordination members add URI 2=" + address(ensemble, 2));
                assertFalse(MemberDirectory.isUsed(ensemble.directory(2).resolve("zookeeper")));
                assertTrue(members.add(2, address(ensemble, 2)));
                assertTrue(members.add(3, address(ensemble, 3)));
                assertFalse(members.add(3, address(ensemble, 3)));
                start(ensemble, uri(ensemble, 1, 2, 3, 4, 5), 4, 5);
                var fourth = CompletableFuture.supplyAsync(
                        () -> members.add(4, address(ensemble, 4)), task -> new Thread(task).start());
                assertTrue(members.add(5, address(ensemble, 5)));
                assertTrue(fourth.join());
                assertEquals(List.of(1, 2, 3, 4, 5), ids(members));
                assertFails(IllegalArgumentException.class, "at most 5", () -> members.add(6, "127.0.0.1:1"));

                // A client reads the list behind the first call of a new connection, so before the second.
                for (int call = 0; call < 2; call++) {
                    Await.until(() -> "a read", () -> isHeld(client, held, session));
                }
                ensemble.stop(1);
                Await.until(() -> "a read", () -> isHeld(client, held, session));
                session.close();
            }
            // With its old URI, the emptied first member must not start an ensemble of its own.
            Files.move(ensemble.directory(1), root.resolve("lost"));
            start(ensemble, first, 1);
            ensemble.awaitJoined();
            assertEquals(5, ensemble.greeting(1).roster().all().size());
            assertFalse(ensemble.failure.isDone());
        }
    }

    @Test
    void shouldKeepAnAddedMemberWhenAThreadOfItsStoppedServerFails() throws InterruptedException {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            start(ensemble, uri(ensemble, 1), 1);
            ensemble.awaitJoined();
            start(ensemble, uri(ensemble, 1, 2, 3), 2);
            CompletableFuture<Void> added = new CompletableFuture<>();
            Thread late = new Thread(ensemble.threads(2).get(0).getThreadGroup(), () -> {
                added.join();
                throw new IllegalStateException("the server has stopped");
            });
            late.start();
            // The member replaces its server to take the new list.
            assertTrue(Coordinations.members(uri(ensemble, 1), waiting(PATIENT)).add(2, address(ensemble, 2)));
            added.complete(null);
            late.join();

            ensemble.write("/after");
            ensemble.stop(2);
            assertFalse(ensemble.failure.isDone());
        }
    }

    @Test
    void shouldStopAMemberThatStartedAloneBesideItsEnsemble() {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.up(1, 2, 3);
            ensemble.write("/key");
            ensemble.stopAll();
            ensemble.start(uri(ensemble, 1), ensemble.config(1, root.resolve("new"), Optional.of("second")));
            ensemble.awaitJoined();
            for (int id : List.of(2, 3)) {
                ensemble.start(
                        uri(ensemble, 1, 2, 3), ensemble.config(id, ensemble.directory(id), Optional.of("first")));
            }
            String failure = Await.value(ensemble.failure).getMessage();
            assertTrue(failure.contains("runs alone") && failure.contains("otherClusterId=first"), failure);
            assertTrue(ensemble.holds("/key"));
        }
    }

    private static boolean isHeld(Coordination client, Key key, Session session) {
        return client.get(key, ReadMode.LINEARIZABLE)
                .handle((entry, lost) -> lost == null && entry.orElseThrow().isOwnedBy(session))
                .toCompletableFuture()
                .join();
    }

    @Test
    @Tag("long")
    void shouldReplaceADeadMemberWhichCannotReturn() {
        try (TestEnsemble ensemble = new TestEnsemble(root, 4, PLAIN)) {
            String first = uri(ensemble, 1, 2, 3);
            start(ensemble, first, 1, 2, 3);
            ensemble.awaitJoined();
            ensemble.stop(3);
            CoordinationMembers members = Coordinations.members(first, waiting(PATIENT));
            CoordinationMembers hasty = Coordinations.members(first, waiting(ONE_ATTEMPT));
            Await.until(
                    () -> "a leader among the others",
                    () -> members.list().stream().anyMatch(member -> member.state() == EnsembleMember.State.LEADER));
            assertFalse(members.remove(9));
            assertFails(CoordinationException.class, "would have no quorum", () -> hasty.remove(1));
            String moved = address(ensemble, 4);
            assertFails(CoordinationException.class, "does not reply", () -> hasty.replace(3, 3, moved));
            assertFails(IllegalArgumentException.class, "no such member", () -> members.replace(9, 4, moved));
            assertFails(IllegalArgumentException.class, "use replace", () -> members.add(3, moved));
            assertEquals(List.of(1, 2, 3), ids(members));

            String second =
                    TestEnsemble.uri(List.of(ensemble.ports.get(0), ensemble.ports.get(1), ensemble.ports.get(3)));
            // A host gets the new URI too early.
            ensemble.stop(2);
            start(ensemble, second, 2);
            ensemble.awaitJoined();
            ensemble.start(second, ensemble.config(3, root.resolve("new"), Optional.empty()));
            assertTrue(members.replace(3, 3, moved));
            assertFalse(members.replace(3, 3, moved));

            // Member 1 has the first URI, and needs the new member for a quorum.
            ensemble.stop(2);
            ensemble.stop(1);
            start(ensemble, first, 1);
            ensemble.awaitJoined();
            ensemble.stop(3);
            start(ensemble, first, 3);
            String failure = Await.value(ensemble.failure).getMessage();
            assertTrue(failure.contains("was removed"), failure);
            ensemble.stopAll();
            assertFails(CoordinationException.class, "was removed", () -> start(ensemble, first, 3));
        }
    }

    @Test
    void shouldRemoveTheLeaderUntilOneMemberIsLeft() {
        try (TestEnsemble ensemble = new TestEnsemble(root, 3, PLAIN)) {
            ensemble.up(1, 2, 3);
            ensemble.write("/key");
            CoordinationMembers members = Coordinations.members(TestEnsemble.uri(ensemble.ports), waiting(PATIENT));
            for (int left = 2; left > 0; left--) {
                int leader = members.list().stream()
                        .filter(member -> member.state() == EnsembleMember.State.LEADER)
                        .findFirst()
                        .orElseThrow()
                        .id();
                assertTrue(members.remove(leader));
                assertEquals(left, members.list().size());
                var removed = ensemble.member(leader);
                Await.until(removed::waitingFor, () -> removed.waitingFor().contains("was removed"));
            }
            assertTrue(ensemble.holds("/key"));
            assertFalse(ensemble.failure.isDone(), "the broker of a removed member keeps running");
        }
    }

    // Each replacement is abandoned at a random moment, at which random members restart, and is then repeated.
    @Test
    @Timeout(1800)
    @Tag("long")
    void shouldKeepEveryWriteThroughInterruptedReplacements() throws Exception {
        int rounds = Integer.getInteger("tidemark.zk.replacements", 20);
        long seed = TestSeed.get();
        Random random = new Random(seed);
        try (TestEnsemble ensemble = new TestEnsemble(root, 3 + rounds, PLAIN)) {
            List<Integer> current = new ArrayList<>(List.of(1, 2, 3));
            start(ensemble, uri(ensemble, 1, 2, 3), 1, 2, 3);
            ensemble.awaitJoined();
            for (int round = 0; round < rounds; round++) {
                String before = uri(ensemble, current.toArray(Integer[]::new));
                try (Coordination client = Coordinations.open(before, waiting(PATIENT))) {
                    Txn create = Txn.builder()
                            .create(Key.of("/keys/" + round), new byte[1])
                            .build();
                    assertInstanceOf(TxnResult.Committed.class, Await.value(client.commit(create)));
                }
                int old = current.remove(random.nextInt(3));
                int added = 4 + round;
                current.add(added);
                String after = uri(ensemble, current.toArray(Integer[]::new));
                boolean isDead = random.nextBoolean();
                if (isDead) {
                    ensemble.stop(old);
                }
                start(ensemble, after, added);
                CoordinationMembers members = Coordinations.members(after, waiting(PATIENT));
                Thread abandoned = new Thread(() -> {
                    try {
                        members.replace(old, added, address(ensemble, added));
                    } catch (CoordinationException interrupted) {
                        System.out.println(interrupted.getMessage());
                    }
                });
                abandoned.start();
                abandoned.join(1 + random.nextInt(6_000));
                abandoned.interrupt();
                for (int id : current) {
                    if (random.nextBoolean()) {
                        ensemble.stop(id);
                        start(ensemble, id == added || random.nextBoolean() ? after : before, id);
                    }
                }
                abandoned.join();
                members.replace(old, added, address(ensemble, added));
                assertEquals(current.stream().sorted().toList(), ids(members));
                if (!isDead) {
                    ensemble.stop(old);
                }
                try (Coordination client = Coordinations.open(after, waiting(PATIENT))) {
                    for (int key = 0; key <= round; key++) {
                        assertTrue(Await.value(client.get(Key.of("/keys/" + key), ReadMode.LINEARIZABLE))
                                .isPresent());
                    }
                }
            }
            assertFalse(ensemble.failure.isDone(), () -> ensemble.failure.join().getMessage());
        }
    }
}
