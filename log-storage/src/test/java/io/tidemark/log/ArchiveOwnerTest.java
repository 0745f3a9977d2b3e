package io.tidemark.log;

import static io.tidemark.log.Archives.DOWN;
import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertFails;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static io.tidemark.log.Archives.value;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.log.archive.remote.Home;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.upload.Claim;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.Standing;
import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.function.UnaryOperator;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clones, moves, older copies and takeovers of a log with an archive. Each test follows the advice of its errors. */
@Tag("slow")
class ArchiveOwnerTest {
    private static final SystemFileSystem DISK = new SystemFileSystem();
    private static final Duration BRIEF = Duration.ofMillis(100);

    @TempDir
    Path directory;

    private final MemoryObjectStore memory = new MemoryObjectStore();
    private ObjectStore store = memory;

    @BeforeEach
    void requireInodes() {
        assumeTrue(DISK.inode(directory) != 0, "the file system has no inode numbers");
    }

    private Path path(String name) {
        return directory.resolve(name);
    }

    private ObjectStore at(String name) {
        return new DirectoryObjectStore(path(name));
    }

    private Log open(String name, LogConfig.Builder config) {
        return Log.openShared(path(name), config.build(), EAGER);
    }

    private Log open(String name) {
        return open(name, tiered(store));
    }

    private ArchiveAdmin admin(String name) {
        return ArchiveAdmin.of(path(name)).remote(store);
    }

    /** Adds 100 records to a log. */
    private void write(String name) throws InterruptedException {
        try (Log log = open(name)) {
            spill(log, 20);
        }
    }

    private void copy(String from, String to) throws IOException {
        Directories.copy(path(from), path(to));
    }

    private void replace(String name, String by) throws IOException {
        Directories.deleteAll(path(name));
        Files.move(path(by), path(name));
    }

    private void changeHome(String name, UnaryOperator<Home> change) throws IOException {
        final Path log = path(name).resolve("log-0");
        final RemoteFile file = RemoteFile.read(DISK, log);
        file.with(change.apply(file.home()), file.standing()).write(DISK, log);
    }

    /** Makes a copy look as a block-level snapshot does on another machine. */
    private void disguise(String name) throws IOException {
        changeHome(name, home -> Home.of(DISK, path(name).resolve("log-0")));
    }

    private void restore(String name) {
        try (RemoteLog remote = RemoteLog.open(store)) {
            remote.restore(path(name));
        }
    }

    private static void appendOther(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(value(-1));
        }
    }

    private static void assertFenced(Log log, String part) {
        assertFails(WriterFencedException.class, part, () -> log.upload(WAIT));
        assertEquals(RemoteStatus.State.FENCED, log.remoteStatus().state());
    }

    /** Checks that a log has its records, continues, and that its archive alone has them too. */
    private void assertOwner(String name, ObjectStore archive, long end) throws Exception {
        try (Log log = open(name, tiered(archive));
                RemoteLog remote = RemoteLog.open(archive)) {
            append(log, 1);
            assertEquals(end + 5, log.upload(WAIT));
            assertRecords(log, 0, end + 5);
            remote.copyTo(path("check"), Long.MAX_VALUE);
        }
        try (Log check = Log.open(path("check"))) {
            assertRecords(check, 0, end + 5);
        }
        Directories.deleteAll(path("check"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldLetACloneReadButNeverWriteAndThenDetachIt(boolean isRunning) throws Exception {
        write("log");
        try (Log log = open("log")) {
            spill(log, 20);
            if (isRunning) {
                log.backup(path("staging"));
            }
        }
        if (!isRunning) {
            copy("log", "staging");
        }
        final Map<String, byte[]> before = new TreeMap<>(memory.objects());
        for (int run = 0; run < 2; run++) {
            try (Log clone = open(
                    "staging", small(store).cleanupPolicy(CleanupPolicy.DELETE).retentionBytes(1))) {
                assertFenced(clone, "tidemark remote detach");
                append(clone, 20);
                clone.maintain();
                assertRecords(clone, 0, 300 + run * 100);
            }
        }
        assertFails(WriterFencedException.class, "original is still there", admin("staging")::reclaim);
        assertEquals(0, admin("staging").detach().startOffset());
        assertFails(WriterFencedException.class, "choose an empty location", () -> open("staging"));
        assertEquals(before, memory.objects());
        assertOwner("staging", new MemoryObjectStore(), 400);
        assertOwner("log", store, 200);
    }

    @Test
    void shouldGiveACloneItsOwnArchiveButNotTheSameOneUnderAnotherName() throws Exception {
        store = at("archive");
        write("log");
        write("log");
        copy("log", "staging");
        Files.createSymbolicLink(path("link"), path("archive"));
        final String before = Directories.describe(path("archive"));
        try (Log clone = open("staging", tiered(at("link")))) {
            assertFenced(clone, "new, empty location");
        }
        assertOwner("staging", at("own"), 200);
        assertFails(WriterFencedException.class, "another log", () -> open("staging"));
        assertEquals(before, Directories.describe(path("archive")));
        assertOwner("log", store, 200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rename", "chmod", "inodes", "copy", "host"})
    void shouldKeepTheArchiveWhenAClosedLogMoves(String how) throws Exception {
        write("old");
        if (how.equals("copy") || how.equals("host")) {
            copy("old", "log");
            try (Log clone = open("log")) {
                assertFenced(clone, "remove it to finish a move");
            }
            Directories.deleteAll(path("old"));
        } else {
            Files.move(path("old"), path("log"));
        }
        switch (how) {
            case "chmod" ->
                Files.setPosixFilePermissions(
                        path("log/log-0/partition.metadata"), PosixFilePermissions.fromString("rw-rw-r--"));
            case "inodes" -> changeHome("log", home -> new Home(1, 2, home.changedMs(), 0, home.path(), false));
            case "host" ->
                changeHome("log", home -> new Home(1, 2, 3, 0, path("log/log-0").toString(), true));
            default -> {}
        }
        assertOwner("log", store, 100);
    }

    // Recovery writes partition.metadata again.
    @Test
    void shouldLetTheOriginalAppendAfterACrashWhileItsArchiveIsDown() throws Exception {
        final LogStore crashed = LogStore.open(path("old"), EAGER);
        spill(crashed.openShared("log", tiered(store).build()), 20);
        crashed.abandon();
        Files.move(path("old"), path("log"));
        changeHome(
                "log", home -> new Home(home.directoryInode(), home.fileInode(), 3, home.bornMs(), home.path(), false));
        memory.use(DOWN);
        try (Log log = open("log", tiered(store).remoteTimeout(BRIEF))) {
            append(log, 1);
        }
        memory.use(MemoryObjectStore.HEALTHY);
        assertOwner("log", store, 105);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotLetACopyOnAnotherHostClaimUntilItIsReclaimed(boolean wasClosed) throws Exception {
        write("log");
        copy("log", "elsewhere");
        final String place = path("elsewhere/log-0").toRealPath().toString();
        changeHome("elsewhere", home -> new Home(1, 2, 3, 0, place, wasClosed));
        write("log");
        try (Log copy = open("elsewhere")) {
            assertFails(WriterFencedException.class, "remoteEndOffset=200", () -> append(copy, 1));
            assertFenced(copy, "if the original will not be used again");
        }
        assertOwner("log", store, 200);
        Directories.deleteAll(path("log"));
        assertEquals(
                new ArchiveChange(store.location(), 0, 100, 0, 205, 100, 100),
                admin("elsewhere").reclaim());
        assertOwner("elsewhere", store, 205);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldLetACopyInTheOriginalsPlaceCatchUpByAReclaim(boolean keepsAllLocally) throws Exception {
        final LogConfig.Builder config = keepsAllLocally ? small(store) : tiered(store);
        try (Log log = open("log", config)) {
            append(log, 20);
        }
        copy("log", "backup");
        try (Log log = open("log", config)) {
            append(log, 20);
            log.positions().commit("later", 150);
        }
        Files.move(path("log"), path("broken"));
        Files.move(path("backup"), path("log"));
        admin("log").reclaim();
        try (Log log = open("log", config)) {
            assertRecords(log, 0, 200);
            assertEquals(keepsAllLocally ? 0 : 200, log.remoteStatus().localStartOffset());
            assertEquals(Map.of("later", 150L), log.positions().all());
        }
        try (Log former = open("broken", config)) {
            assertFenced(former, "is a copy");
        }
        assertOwner("log", store, 200);
    }

    // The original may be running in another pod with the same host name and path.
    @Test
    void shouldFenceACopyInTheOriginalsPlaceUntilItIsReclaimed() throws Exception {
        write("log");
        copy("log", "backup");
        write("log");
        replace("log", "backup");
        memory.use(DOWN);
        try (Log log = open("log", tiered(store).remoteTimeout(BRIEF))) {
            assertFails(RemoteStoreException.class, "when the archive is reachable", () -> append(log, 1));
            memory.use(MemoryObjectStore.HEALTHY);
            assertFenced(log, "is a copy");
            assertFails(WriterFencedException.class, "offset=100", () -> append(log, 1));
        }
        admin("log").reclaim();
        assertOwner("log", store, 200);
    }

    @Test
    void shouldHoldTheFirstAppendOfAnOlderSnapshotUntilTheArchiveReplies() throws Exception {
        write("log");
        copy("log", "snapshot");
        disguise("snapshot");
        write("log");
        final Semaphore reply = new Semaphore(0);
        final CountDownLatch asked = new CountDownLatch(1);
        memory.use((operation, key, request) -> {
            asked.countDown();
            reply.acquireUninterruptibly();
            request.run();
        });
        try (Log log = open("snapshot")) {
            final FutureTask<Long> append = new FutureTask<>(() -> log.append(value(-1)));
            final Thread thread = new Thread(append);
            thread.start();
            await(() -> asked.getCount() == 0 && thread.getState() == Thread.State.TIMED_WAITING);
            reply.release(1_000_000);
            thread.join(TestDeadline.DEADLINE.toMillis());
            assertTrue(assertThrows(Exception.class, append::get).getCause() instanceof WriterFencedException);
        }
        memory.use(DOWN);
        try (Log log = open("snapshot", tiered(store).remoteTimeout(BRIEF))) {
            assertFails(WriterFencedException.class, "tidemark remote reclaim", () -> append(log, 1));
        }
        memory.use(MemoryObjectStore.HEALTHY);
        assertEquals(200, admin("snapshot").reclaim().endOffset());
        assertOwner("snapshot", store, 200);
    }

    @Test
    void shouldFenceASnapshotThatHasAppendedAndDeletedDuringAnOutage() throws Exception {
        try (Log log = open("log")) {
            append(log, 2);
            log.upload(WAIT);
            copy("log", "snapshot");
            append(log, 2);
        }
        disguise("snapshot");
        memory.use(DOWN);
        try (Log log = open("snapshot", tiered(store).remoteTimeout(BRIEF))) {
            appendOther(log, 30);
            log.deleteRecordsBefore(40);
        }
        memory.use(MemoryObjectStore.HEALTHY);
        try (Log log = open("snapshot")) {
            assertFenced(log, "different records");
        }
        assertOwner("log", store, 20);
    }

    /** Claims the archive with a run's name as release 0.4 makes it. */
    private Manifest claimAsRelease04(String run) throws IOException {
        final Manifest found = Manifest.read(store).manifest();
        return new Claim(store, found.writer().logId(), run)
                .takeOver(found.clock()::storeMs, found.clock()::wallMs)
                .manifest();
    }

    /** Release 0.4 records neither a home nor a token. */
    private void writeAsRelease04(String name) throws Exception {
        write(name);
        new RemoteFile(store.location(), 0, claimAsRelease04("f".repeat(16)), Home.UNKNOWN, Standing.OWNER)
                .write(DISK, path(name + "/log-0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"detach", "reclaim"})
    void shouldFenceACopyFromRelease04OnceTheOriginalIsUpgraded(String way) throws Exception {
        writeAsRelease04("log");
        copy("log", "copy");
        try (Log log = open("log")) {
            log.upload(WAIT);
            // The first open stores the copy's own home before the archive has replied.
            final MemoryObjectStore unreachable = memory.newClient();
            unreachable.use(DOWN);
            open("copy", tiered(unreachable).remoteTimeout(BRIEF)).close();
            try (Log copy = open("copy")) {
                assertFenced(copy, "since release 0.4");
            }
            append(log, 1);
            assertEquals(105, log.upload(WAIT));
        }
        if (way.equals("detach")) {
            admin("copy").detach();
            assertOwner("copy", new MemoryObjectStore(), 100);
            assertOwner("log", store, 105);
        } else {
            admin("copy").reclaim();
            assertOwner("copy", store, 105);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldUpgradeALogThatHasNotRecordedItsLastClaim(boolean wasRelease04) throws Exception {
        writeAsRelease04("log");
        if (wasRelease04) {
            claimAsRelease04("e".repeat(16));
        } else {
            memory.use((operation, key, request) -> {
                request.run();
                if (operation.equals("replace")) {
                    memory.use(DOWN);
                    throw new IOException("the reply is lost");
                }
            });
            try (Log log = open("log", tiered(store).remoteTimeout(BRIEF))) {
                final byte[] before = Files.readAllBytes(path("log/log-0/tidemark.remote"));
                await(() -> !new String(memory.objects().get(Manifest.KEY), ISO_8859_1).contains("f".repeat(16)));
                assertThrows(RemoteStoreException.class, () -> log.upload(BRIEF));
                assertArrayEquals(before, Files.readAllBytes(path("log/log-0/tidemark.remote")));
            }
            memory.use(MemoryObjectStore.HEALTHY);
        }
        assertOwner("log", store, 100);
    }

    @Test
    void shouldLetALogThatLostItsTailCatchUp() throws Exception {
        write("log");
        copy("log", "older");
        write("log");
        Files.write(path("older/log-0/tidemark.remote"), Files.readAllBytes(path("log/log-0/tidemark.remote")));
        disguise("older");
        assertOwner("older", store, 200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldCatchUpWithACompactedArchiveUnlessTombstonesAreGone(boolean areTombstonesGone) throws Exception {
        final LogConfig.Builder config = small(store)
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .tombstoneRetention(areTombstonesGone ? Duration.ZERO : LogConfig.FOREVER);
        try (Log log = open("log", config)) {
            log.append(value(0), value(0));
        }
        copy("log", "backup");
        try (Log log = open("log", config);
                RemoteLog remote = RemoteLog.open(store)) {
            log.append(value(0), null);
            log.append(value(1), value(2));
            do {
                log.compact();
            } while (areTombstonesGone && log.tombstonesRemovedBelow() == 0);
            if (areTombstonesGone) {
                // A rewrite for the tombstone that ran later could copy the next records before they are compacted.
                log.upload(WAIT);
                await(() -> remote.describe().sizeBytes() < 4L * value(0).length);
            }
            // These make the archive more than twice as large as the log, so that it is rewritten.
            for (int i = 3; i < 100; i++) {
                log.append(value(1), value(i));
            }
            log.compact();
            await(() -> remote.describe().sizeBytes() <= 2 * log.sizeBytes());
        }
        replace("log", "backup");
        if (areTombstonesGone) {
            try (Log log = open("log", config)) {
                assertFails(WriterFencedException.class, "reclaim", () -> log.append(value(0), value(0)));
            }
            assertFails(WriterFencedException.class, "Log.restore", admin("log")::reclaim);
            Directories.deleteAll(path("log"));
            restore("log");
        } else {
            admin("log").reclaim();
        }
        try (Log log = open("log", config)) {
            assertEquals(100, log.append(value(2), value(100)));
            assertEquals(101, log.upload(WAIT));
            log.compact();
            final List<Long> values = log.read(0, 200).stream()
                    .filter(LogRecord::hasValue)
                    .map(LogRecord::offset)
                    .toList();
            assertEquals(List.of(99L, 100L), values);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"reclaim", "empty", "copy", "detach"})
    @Sampled
    void shouldLeaveAFenceByEachWayThatItNames(String way) throws Exception {
        store = at("archive");
        try (Log log = open("log")) {
            spill(log, 40);
            restore("drill");
            try (Log drill = open("drill")) {
                appendOther(drill, 30);
            }
            append(log, 2);
            assertFenced(log, "tidemark remote reclaim");
            assertFenced(log, "if they continue this one, and otherwise drops them");
            append(log, 2);
        }
        try (Log log = open("log")) {
            assertFenced(log, "taken over");
            assertFails(WriterFencedException.class, "remoteEndOffset=230", () -> append(log, 1));
        }
        switch (way) {
            case "reclaim" ->
                assertEquals(
                        new ArchiveChange(store.location(), 0, 220, 0, 220, 200, 230),
                        admin("log").reclaim());
            case "copy" -> copy("archive", "new");
            case "detach" -> admin("log").detach();
            default -> {}
        }
        assertOwner("log", way.equals("reclaim") ? store : at("new"), 220);
        try (Log drill = open("drill")) {
            if (way.equals("reclaim")) {
                assertFenced(drill, "taken over");
            } else {
                assertEquals(230, drill.upload(WAIT));
            }
            assertArrayEquals(value(-1), drill.read(229, 1).get(0).value());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldReportAnUnrecognizedCloneAndGetBackWhatItDeleted(boolean isRunning) throws Exception {
        write("log");
        write("log");
        copy("log", "clone");
        disguise("clone");
        try (Log log = isRunning ? open("log") : null) {
            if (log != null) {
                log.upload(WAIT);
            }
            try (Log clone = open("clone")) {
                clone.deleteRecordsBefore(200);
                clone.upload(WAIT);
            }
            if (log != null) {
                assertFenced(log, "taken over");
            }
        }
        try (Log log = open("log")) {
            assertFenced(log, "tidemark remote reclaim");
            assertRecords(log, 0, 200);
        }
        assertEquals(0, admin("log").reclaim().startOffset());
        try (Log clone = open("clone")) {
            assertFenced(clone, "another copy");
        }
        assertOwner("log", store, 200);
    }

    @Test
    void shouldNotShowADisplacedLogTheRecordsThatHaveReplacedItsOwn() throws Exception {
        write("log");
        restore("drill");
        final List<String> shared = dataKeys(memory);
        try (Log drill = open("drill")) {
            appendOther(drill, 200);
            drill.upload(WAIT);
            await(() -> drill.remoteStatus().localStartOffset() > 100);
        }
        final List<String> all = dataKeys(memory);
        admin("log").discard().reclaim();
        try (Log log = open("log")) {
            spill(log, 60);
        }
        all.stream().filter(key -> !shared.contains(key)).forEach(memory.objects()::remove);
        try (Log drill = open("drill")) {
            assertFails(CorruptLogException.class, "missing", () -> drill.read(100, 1));
        }
    }

    @Test
    void shouldNotSalvageTheRecordsOfACloneFromThoseOfItsOriginal() throws Exception {
        write("log");
        copy("log", "clone");
        try (Log clone = open("clone")) {
            appendOther(clone, 1);
        }
        write("log");
        for (final Path file : DISK.list(path("clone/log-0"))) {
            if (file.toString().endsWith(".log")) {
                final String bytes = Files.readString(file, ISO_8859_1);
                Files.writeString(file, bytes.replace("record -1", "rekord -1"), ISO_8859_1);
            }
        }
        try (Log clone = open("clone", tiered(store).onCorruption(OnCorruption.SALVAGE))) {
            assertEquals(List.of(), clone.read(100, 1));
        }
    }

    @Test
    void shouldReclaimWhatIsLeftAfterTheGracePeriod() throws Exception {
        write("log");
        write("log");
        write("log");
        restore("drill");
        try (Log drill = open("drill")) {
            drill.deleteRecordsBefore(100);
        }
        memory.objects().keySet().removeIf(key -> key.matches("objects/0{17}(0..|100)-.*"));
        assertEquals(
                new ArchiveChange(store.location(), 0, 300, 100, 300, 300, 300),
                admin("log").reclaim());
        try (Log log = open("log")) {
            assertEquals(300, log.upload(WAIT));
            assertRecords(log, 100, 300);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldContinueAfterTheArchiveWasReplacedByAnOlderCopy(boolean isPutBack) throws Exception {
        final LogConfig.Builder config = small(store);
        try (Log log = open("log", config)) {
            append(log, 2);
        }
        final Map<String, byte[]> older = new TreeMap<>(memory.objects());
        try (Log log = open("log", config)) {
            append(log, 2);
        }
        final Map<String, byte[]> current = new TreeMap<>(memory.objects());
        memory.objects().clear();
        memory.objects().putAll(older);
        try (Log log = open("log", config)) {
            assertFenced(log, "put the current archive back");
        }
        if (isPutBack) {
            memory.objects().putAll(current);
        } else {
            admin("log").reclaim();
        }
        assertOwner("log", store, 20);
    }

    @Test
    void shouldGiveUpRecordsOfALostArchiveOnlyOnRequest() throws Exception {
        store = at("archive");
        write("log");
        write("log");
        Directories.deleteAll(path("archive"));
        assertFails(RemoteStoreException.class, "detach --discard", admin("log")::reclaim);
        assertFails(RemoteStoreException.class, "detach --discard", admin("log")::detach);
        assertFails(RemoteStoreException.class, "detach --discard", () -> open("log", tiered(at("new"))));
        final ArchiveChange change = admin("log").discard().detach();
        assertTrue(change.previousStartOffset() == 0 && change.startOffset() >= 100, change::toString);
        try (Log log = open("log", tiered(at("new")))) {
            assertEquals(200, log.upload(WAIT));
            assertRecords(log, change.startOffset(), 200);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldContinueWithoutTheLocalManifest(boolean isArchiveLost) throws Exception {
        write("log");
        Files.delete(path("log/log-0/tidemark.remote"));
        assertFails(CorruptLogException.class, "open the log once", admin("log")::detach);
        if (isArchiveLost) {
            memory.objects().clear();
            assertFails(RemoteStoreException.class, "detach --discard", () -> open("log"));
        } else {
            open("log").close();
        }
        final ArchiveChange change = (isArchiveLost ? admin("log").discard() : admin("log")).detach();
        try (Log log = Log.open(path("log"))) {
            assertRecords(log, isArchiveLost ? change.startOffset() : 0, 100);
        }
    }

    @Test
    void shouldKeepABackupWhoseRecordsTheOwnerHasDeletedSince() throws Exception {
        final LogConfig.Builder config = small(store);
        try (Log log = open("log", config)) {
            append(log, 20);
        }
        copy("log", "backup");
        try (Log log = open("log", config)) {
            append(log, 20);
            log.deleteRecordsBefore(150);
        }
        replace("log", "backup");
        try (Log log = open("log", config)) {
            assertFenced(log, "reclaim");
            assertRecords(log, 0, 100);
        }
        assertFails(WriterFencedException.class, "deleted from its archive", admin("log")::reclaim);
        assertFails(WriterFencedException.class, "offsets 150 to 199, add --discard", admin("log")::reclaim);
        assertEquals(
                new ArchiveChange(store.location(), 0, 100, 0, 100, 150, 200),
                admin("log").discard().reclaim());
        assertOwner("log", store, 100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"original", "restore", "discard"})
    void shouldSayHowACloneWithOtherRecordsCanContinue(String way) throws Exception {
        write("log");
        copy("log", "clone");
        try (Log kept = open(way.equals("discard") ? "clone" : "log");
                Log dropped = open(way.equals("discard") ? "log" : "clone")) {
            append(kept, 1);
            appendOther(dropped, 5);
            (way.equals("discard") ? dropped : kept).upload(WAIT);
        }
        assertFails(WriterFencedException.class, "reclaim the original instead", admin("clone")::reclaim);
        if (way.equals("original")) {
            admin("log").reclaim();
            assertOwner("log", store, 105);
            return;
        }
        Files.move(path("log"), path("moved"));
        assertFails(WriterFencedException.class, "other records than its archive", admin("clone")::reclaim);
        if (way.equals("restore")) {
            restore("restored");
        } else {
            admin("clone").discard().reclaim();
        }
        assertOwner(way.equals("restore") ? "restored" : "clone", store, 105);
        try (Log original = open("moved")) {
            assertArrayEquals(value(0), original.read(0, 1).get(0).value());
            assertEquals(105, original.logEndOffset());
        }
    }

    @Test
    void shouldDetachARestoredLog() throws Exception {
        write("log");
        restore("restored");
        try (Log log = open("restored", small(store))) {
            append(log, 1);
        }
        admin("restored").detach();
        try (Log log = Log.open(path("restored"))) {
            assertRecords(log, 0, 105);
        }
    }

    @Test
    void shouldNameAWayPastAMissingObject() throws Exception {
        write("log");
        write("log");
        try (Log log = open("log")) {
            log.upload(WAIT);
            restore("drill");
            append(log, 1);
        }
        try (Log drill = open("drill")) {
            appendOther(drill, 1);
        }
        final String key = dataKeys(memory).get(0);
        final long next = Long.parseLong(key.substring(8, 28));
        memory.objects().remove(key);
        assertFails(CorruptLogException.class, "deleteRecordsBefore", admin("log")::detach);
        assertFails(CorruptLogException.class, "offset " + next + " with deleteRecordsBefore", admin("log")::reclaim);
        try (Log log = open("log")) {
            log.deleteRecordsBefore(next);
        }
        admin("log").reclaim();
        try (Log log = open("log")) {
            assertEquals(205, log.upload(WAIT));
            assertRecords(log, next, 205);
        }
    }

    @Test
    void shouldDetachWithItsSettingsAndPositionsAfterAFullDisk() throws Exception {
        try (Log log = open("log", tiered(store).retentionAge(Duration.ofDays(90)))) {
            spill(log, 100);
            log.deleteRecordsBefore(7);
            log.positions().commit("mail", 12);
        }
        final Map<String, byte[]> before = new TreeMap<>(memory.objects());
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStoreConfig config =
                LogStoreConfig.builder().reserveBytes(1 << 20).build();
        try (LogStore logs =
                LogStore.open(path("log"), config, disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            final ArchiveAdmin admin = ArchiveAdmin.of(logs, "log").remote(store);
            disk.usableBytes(1 << 20);
            assertFails(DiskFullException.class, "make room", admin::detach);
            disk.usableBytes(1 << 30);
            assertEquals(new ArchiveChange(store.location(), 7, 500, 7, 500, 500, 500), admin.detach());
        }
        assertEquals(before, memory.objects());
        assertTrue(Log.verify(path("log")).isIntact());
        try (Log log = Log.open(path("log"))) {
            assertRecords(log, 7, 500);
            assertFalse(log.config().remote().isEnabled());
            assertEquals(Duration.ofDays(90), log.config().retentionAge());
            assertEquals(Map.of("mail", 12L), log.positions().all());
        }
    }
}
