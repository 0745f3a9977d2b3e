package io.tidemark.coordination.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.TooLargeException;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Persistence, locking and disk failures of a durable store. */
final class LocalDurableTest {
    private static final Duration TTL = Duration.ofSeconds(6);
    private static final LocalStore.DurableLimits LIMITS = new LocalStore.DurableLimits(10_000, 400);
    private static final CoordinationConfig DIRECT =
            CoordinationConfig.builder().callbackExecutor(Runnable::run).build();

    @TempDir
    Path directory;

    private Coordination openDisk() {
        return Coordinations.open(directory.resolve("c").toUri().toString().replace("file:", "local:"), DIRECT);
    }

    private static LocalStore open(FaultyDirectory at) {
        return LocalStore.open(new VirtualClock(), false, at, LIMITS);
    }

    private static TxnResult.Committed committed(CompletionStage<TxnResult> stage) {
        return assertInstanceOf(TxnResult.Committed.class, Await.value(stage));
    }

    private static Txn put(String path, int size) {
        return Txn.builder().create(Key.of(path), new byte[size]).build();
    }

    private static Map<String, Version> versions(Coordination client) {
        Listing listing = Await.value(client.list(Key.ROOT, ReadMode.LINEARIZABLE));
        Map<String, Version> versions = new TreeMap<>();
        for (Entry entry : listing.entries()) {
            versions.put(entry.key().path(), entry.version());
        }
        return versions;
    }

    // Persistent keys survive, ephemeral keys do not, and revisions and session ids keep increasing.
    @Test
    void shouldKeepKeysAndEndSessionsOverARestart() {
        Version version;
        long sessionId;
        long lastRevision;
        try (Coordination client = openDisk()) {
            Session session = Await.value(client.openSession(TTL));
            sessionId = session.id();
            version = committed(client.commit(put("/stays", 3))).versions().get(0);
            lastRevision = committed(client.commit(Txn.builder()
                            .createEphemeral(Key.of("/ends"), new byte[1], session)
                            .check(Key.of("/stays"), version)
                            .build()))
                    .revision();
        }
        try (Coordination client = openDisk()) {
            assertEquals(Map.of("/stays", version), versions(client));
            assertNotEquals(sessionId, Await.value(client.openSession(TTL)).id());
            long next = committed(client.commit(put("/next", 1))).revision();
            assertTrue(next > lastRevision + 1, "next=" + next + ", last=" + lastRevision);
            committed(client.commit(
                    Txn.builder().update(Key.of("/stays"), new byte[4], version).build()));
        }
    }

    @Test
    void shouldKeepTheOwnerOfTheJournalWhenRootOpensIt() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can change the owner of a file");
        openDisk().close();
        Path journal = directory.resolve("c").resolve(Journal.FILE);
        Files.setAttribute(journal, "unix:uid", 4242);
        Files.setAttribute(journal, "unix:gid", 4343);
        Files.setPosixFilePermissions(journal, PosixFilePermissions.fromString("rw-rw----"));
        Map<String, Object> before = Files.readAttributes(journal, "unix:uid,gid,mode");
        openDisk().close();
        assertEquals(before, Files.readAttributes(journal, "unix:uid,gid,mode"));
    }

    @Test
    void shouldRejectADirectoryThatIsInUse() {
        try (Coordination first = openDisk()) {
            CoordinationException rejected = assertThrows(CoordinationException.class, this::openDisk);
            assertEquals(
                    "the directory of a local: store is in use: directory=" + directory.resolve("c")
                            + "; only one process may have it open: stop the other one, choose another directory, "
                            + "or use a coordination server",
                    rejected.getMessage());
            committed(first.commit(put("/still", 1)));
        }
        openDisk().close();
    }

    @Test
    void shouldRejectARegularFile() throws Exception {
        Path file = Files.writeString(directory.resolve("c"), "a file");
        CoordinationException rejected = assertThrows(CoordinationException.class, this::openDisk);
        assertTrue(
                String.valueOf(rejected.getMessage())
                        .startsWith("cannot open the directory of a local: store: directory=" + file + ", reason="),
                rejected.getMessage());
    }

    @Test
    void shouldNameACorruptFile() throws Exception {
        try (Coordination client = openDisk()) {
            committed(client.commit(put("/a", 1)));
        }
        Path journal = directory.resolve("c").resolve(Journal.FILE);
        byte[] bytes = Files.readAllBytes(journal);
        bytes[20] ^= 1;
        Files.write(journal, bytes);
        for (int i = 0; i < 2; i++) {
            CoordinationException rejected = assertThrows(CoordinationException.class, this::openDisk);
            assertTrue(
                    String.valueOf(rejected.getMessage()).contains("file=" + journal + ", position=8,"),
                    rejected.getMessage());
        }
    }

    @Test
    void shouldRejectPathsThatAreNotAbsolute() {
        for (String uri :
                List.of("local:directory", "local:./directory", "local://host/directory", "local:/", "local:/a?b")) {
            IllegalArgumentException rejected =
                    assertThrows(IllegalArgumentException.class, () -> Coordinations.open(uri, DIRECT));
            assertEquals(
                    "a local: URI must have an absolute directory path or none: uri=" + uri
                            + "; use local: or a URI such as local:"
                            + (OS.WINDOWS.isCurrentOs()
                                    ? "C:\\tidemark\\coordination"
                                    : "/var/lib/tidemark/coordination"),
                    rejected.getMessage());
        }
    }

    // The process or machine crashes at one step of a run with commits and compactions. Acknowledged commits survive.
    @Test
    void shouldKeepWhatWasAcknowledgedAfterACrash() {
        FaultyDirectory whole = FaultyDirectory.working();
        Map<String, Version> all = new TreeMap<>();
        assertEquals(12, run(whole, all).size());
        long steps = whole.steps();
        // Every byte is tried in JournalTest; here every 37th step, which all kinds of steps are among.
        for (long step = 1; step < steps; step += 37) {
            FaultyDirectory crashing = FaultyDirectory.crashingAt(step);
            Map<String, Version> acknowledged = new TreeMap<>();
            List<Throwable> ends = run(crashing, acknowledged);
            for (FaultyDirectory left : List.of(crashing.afterKill(), crashing.afterPowerFailure())) {
                String when = "step=" + step + ", ends=" + ends;
                try (LocalStore store = open(left);
                        Coordination client = store.connect(DIRECT)) {
                    Map<String, Version> found = versions(client);
                    assertTrue(found.entrySet().containsAll(acknowledged.entrySet()), when);
                    assertTrue(found.size() <= acknowledged.size() + 1, when);
                    long last = acknowledged.values().stream()
                            .mapToLong(Version::modRevision)
                            .max()
                            .orElse(0);
                    assertTrue(committed(client.commit(put("/after", 1))).revision() > last, when);
                }
            }
        }
    }

    /** Commits one after the other until the directory crashes; gives how each call ended. */
    private static List<Throwable> run(FaultyDirectory at, Map<String, Version> acknowledged) {
        List<Throwable> ends = new ArrayList<>();
        try (LocalStore store = open(at);
                Coordination client = store.connect(DIRECT)) {
            for (int i = 0; i < 12; i++) {
                String path = "/key" + i;
                Throwable end = Await.value(client.commit(put(path, 30)).handle((result, failure) -> {
                    if (result instanceof TxnResult.Committed committed) {
                        acknowledged.put(path, committed.versions().get(0));
                    }
                    return failure == null ? new Throwable("none") : failure;
                }));
                ends.add(end);
            }
        } catch (CoordinationException notOpened) {
            ends.add(notOpened);
        }
        return ends;
    }

    // The disk fails: the write on its way is unknown, sessions end, watches are stale, everything later fails.
    @Test
    void shouldRejectCallsWhileWritesFail() {
        FaultyDirectory disk = FaultyDirectory.working();
        try (LocalStore store = open(disk);
                Coordination client = store.connect(DIRECT)) {
            Session session = Await.value(client.openSession(TTL));
            disk.crashAfter(5);
            Await.failure(OutcomeUnknownException.class, client.commit(put("/a", 1)));
            assertEquals(Session.State.EXPIRED, Await.value(session.terminated()));
            for (CompletionStage<?> later : List.of(
                    client.commit(put("/b", 1)), client.get(Key.of("/a"), ReadMode.LOCAL), client.openSession(TTL))) {
                ConnectionLostException failure = Await.failure(ConnectionLostException.class, later);
                assertEquals(
                        "the local: store has failed and rejects all calls: directory=/faulty,"
                                + " reason=java.io.IOException: planned crash;"
                                + " check the disk, the store resumes once it can write",
                        failure.getMessage());
            }
        }
        assertEquals(0, disk.openOutputs());
        assertTrue(!disk.isLocked(), "the directory is unlocked");
    }

    @Test
    void shouldResumeOnceTheDiskWorks() {
        FaultyDirectory disk = FaultyDirectory.working();
        try (LocalStore store = open(disk);
                Coordination client = store.connect(DIRECT)) {
            committed(client.commit(put("/before", 1)));
            disk.crashAfter(5);
            Await.failure(OutcomeUnknownException.class, client.commit(put("/unknown", 1)));
            disk.repair();
            Await.until(() -> "the store did not recover", () -> store.failure() == null);
            Await.value(client.openSession(TTL));
            committed(client.commit(put("/after", 1)));
        }
        try (LocalStore store = open(disk.afterPowerFailure());
                Coordination client = store.connect(DIRECT)) {
            for (String path : List.of("/before", "/unknown", "/after")) {
                assertTrue(Await.value(client.get(Key.of(path), ReadMode.LOCAL)).isPresent(), path);
            }
        }
    }

    // Concurrent commits share fsyncs.
    @Test
    void shouldGroupCommitsAndBoundTheJournal() throws Exception {
        FaultyDirectory disk = FaultyDirectory.working();
        List<CompletionStage<TxnResult>> commits = new ArrayList<>();
        try (LocalStore store = open(disk);
                Coordination client = store.connect(DIRECT)) {
            Version version =
                    committed(client.commit(put("/counter", 8))).versions().get(0);
            for (int i = 0; i < 500; i++) {
                // The versions of a local: store are known in advance: nothing else writes.
                Version expected = i == 0
                        ? version
                        : new Version(version.createRevision(), version.modRevision() + i, version.modRevision() + i);
                commits.add(client.commit(Txn.builder()
                        .update(Key.of("/counter"), new byte[8], expected)
                        .build()));
            }
            commits.forEach(LocalDurableTest::committed);
        }
        byte[] journal = disk.read(Journal.FILE);
        assertTrue(journal != null && journal.length < 40_000, "journal of " + disk.steps() + " steps");
    }

    @Test
    void shouldRejectWritesBeyondTheSizeLimit() {
        try (LocalStore store = open(FaultyDirectory.working());
                Coordination client = store.connect(DIRECT)) {
            committed(client.commit(put("/a", 9_996)));
            TooLargeException full = Await.failure(TooLargeException.class, client.commit(put("/bb", 0)));
            assertEquals(
                    "the local: store is full: directory=/faulty, sizeBytes=9998, sizeBytesMax=10000;"
                            + " delete keys, or use a coordination server",
                    full.getMessage());
            committed(client.commit(put("/b", 0)));
        }
    }
}
