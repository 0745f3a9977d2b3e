package io.tidemark.log;

import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.assertFails;
import static io.tidemark.log.Archives.assertRecord;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.tiered;
import static io.tidemark.log.Archives.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies of an archive's earlier states, within and outside the grace period. */
@Tag("slow")
class ArchiveGraceTest {
    @TempDir
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();
    private final RemoteLog remote = RemoteLog.open(store);
    private final TestTime time = new TestTime();
    private LogStore logs;
    private int copies;

    @BeforeEach
    void openStore() {
        logs = LogStore.open(
                directory.resolve("logs"), EAGER, new SystemFileSystem(), time.epochClock(), time.nanoClock());
    }

    @AfterEach
    void close() {
        logs.close();
        remote.close();
    }

    private Log open(LogConfig.Builder config) {
        return logs.openShared("log", config.uploadInterval(LogConfig.FOREVER).build());
    }

    /** Returns a time after everything so far, and before everything that follows. */
    private Instant mark() {
        time.pass(Duration.ofSeconds(1));
        final Instant now = Instant.ofEpochMilli(time.epochClock().time());
        time.pass(Duration.ofSeconds(1));
        return now;
    }

    private void append(Log log, int records) {
        final BatchBuilder batch = new BatchBuilder(4_096);
        for (int i = 0; i < records; i++) {
            batch.reset();
            batch.append(time.epochClock().time(), value(log.logEndOffset() % 10), value(log.logEndOffset()));
            log.append(batch);
        }
    }

    private Instant upload(Log log, int records) throws InterruptedException {
        append(log, records);
        log.upload(WAIT);
        return mark();
    }

    private void passGracePeriod(Log log) throws InterruptedException {
        time.pass(Duration.ofHours(26));
        log.upload(WAIT);
        await(() -> store.objects().keySet().stream().noneMatch(key -> key.startsWith("history/")));
    }

    private Log copy(Instant until) {
        final Path copy = directory.resolve("copy" + copies++);
        remote.copyTo(copy, until);
        return Log.open(copy);
    }

    private void assertCopy(Instant until, long startOffset, long endOffset) {
        try (Log copy = copy(until)) {
            copy.maintain();
            assertRecords(copy, startOffset, endOffset);
        }
    }

    @Test
    void shouldBringBackTheRecordsStartAndPositionsOfEachTime() throws Exception {
        final Log log = open(tiered(store));
        final Instant empty = upload(log, 0);
        final Instant first = upload(log, 30);
        assertFails(
                IllegalArgumentException.class, "later time", () -> remote.copyTo(directory.resolve("empty"), empty));
        log.deleteRecordsBefore(10);
        log.positions().commit("mail", 12);
        final Instant second = upload(log, 30);
        log.positions().commit("mail", 50);
        final Instant third = upload(log, 0);
        log.deleteRecordsBefore(60);
        final Instant deleted = upload(log, 0);
        time.pass(Duration.ofHours(23));
        upload(log, 5);
        assertCopy(first, 0, 30);
        assertCopy(third, 10, 60);
        assertCopy(deleted, 60, 60);
        try (Log copy = copy(second)) {
            assertEquals(Map.of("mail", 12L), copy.positions().all());
        }
        assertEquals(0, remote.copyTo(directory.resolve("a"), 25).startOffset());
        assertEquals(10, remote.copyTo(directory.resolve("b"), 60).startOffset());
        assertEquals(60, remote.copyTo(directory.resolve("c"), Long.MAX_VALUE).startOffset());
    }

    @Test
    void shouldNameTheEarliestTimeAndTheRecordsThatAreLeftOutsideTheGracePeriod() throws Exception {
        final Log log = open(tiered(store));
        final Instant early = upload(log, 10);
        final Instant before = upload(log, 20);
        log.deleteRecordsBefore(20);
        upload(log, 0);
        passGracePeriod(log);
        assertFails(IllegalArgumentException.class, "grace period has passed", () -> copy(early));
        assertFails(IllegalArgumentException.class, "from 21 to 30", () -> remote.copyTo(directory.resolve("x"), 20));
        final String advice = assertFails(IllegalArgumentException.class, "up to offset 30", () -> copy(before))
                .getMessage();
        assertCopy(Instant.parse(advice.replaceFirst(".* from (\\S+) on.*", "$1")), 20, 30);
        assertEquals(20, remote.copyTo(directory.resolve("left"), 30).startOffset());
    }

    @Test
    void shouldUndoAWrongRetentionWithTheSettingsOfThatTime() throws Exception {
        Log log = open(small(store).retentionAge(Duration.ofDays(90)));
        upload(log, 100);
        time.pass(Duration.ofDays(30));
        final Instant before = upload(log, 100);
        log.close();
        log = open(small(store).retentionAge(Duration.ofMillis(1)).remoteGracePeriod(Duration.ZERO));
        upload(log, 0);
        assertEquals(200, remote.describe().startOffset());
        try (Log copy = copy(before)) {
            assertEquals(Duration.ofDays(90), copy.config().retentionAge());
            copy.maintain();
            assertRecords(copy, 0, 200);
        }
    }

    @Test
    void shouldCopyWhatOrdinaryRetentionHasLeftAndSayWhatIsMissing() throws Exception {
        final Log log = open(small(store).retentionAge(Duration.ofDays(7)));
        final Instant[] days = new Instant[11];
        for (int day = 0; day < days.length; day++) {
            time.pass(Duration.ofDays(1));
            days[day] = upload(log, 10);
        }
        await(() -> Long.parseLong(dataKeys(store).get(0).substring(8, 28)) > 20);
        try (Warnings warnings = new Warnings()) {
            assertCopy(days[9], 30, 100);
            assertEquals(0, warnings.count("retention has deleted"));
            assertCopy(days[5], 20, 60);
            assertEquals(1, warnings.count("retention has deleted", "starts at offset 20"));
        }
        assertFails(IllegalArgumentException.class, "choose a later time", () -> copy(days[1]));
    }

    @Test
    void shouldIncludeRecordsOfThatTimeThatWereUploadedWithTheDeletion() throws Exception {
        final Log log = open(tiered(store));
        upload(log, 10);
        append(log, 5);
        final Instant before = mark();
        log.deleteRecordsBefore(10);
        upload(log, 5);
        assertCopy(before, 0, 15);
    }

    @Test
    void shouldNotHideRecordsThatWereDeletedBeforeTheirUpload() throws Exception {
        final Log log = open(tiered(store));
        upload(log, 10);
        append(log, 5);
        final Instant before = mark();
        log.deleteRecordsBefore(15);
        upload(log, 5);
        assertFails(IllegalArgumentException.class, "copy up to offset 10", () -> copy(before));
        remote.copyTo(directory.resolve("copy"), 10);
        try (Log copy = Log.open(directory.resolve("copy"))) {
            assertRecords(copy, 0, 10);
        }
    }

    @Test
    void shouldBringBackValuesThatCompactionHasRemoved() throws Exception {
        final Log log = open(small(store).cleanupPolicy(CleanupPolicy.COMPACT));
        final Instant before = upload(log, 10);
        upload(log, 200);
        log.compact();
        await(() -> remote.describe().sizeBytes() < 20_000);
        assertCopy(before, 0, 10);
        passGracePeriod(log);
        assertFails(IllegalArgumentException.class, "compaction has removed", () -> copy(before));
    }

    @Test
    void shouldReadAndCopyRecordsWhoseObjectsWereMergedMeanwhile() throws Exception {
        final Path root = directory.resolve("own");
        final LogConfig config = tiered(store)
                .remoteGracePeriod(Duration.ZERO)
                .remoteCacheBytes(0)
                .build();
        try (Log log = Log.openShared(root, config, EAGER)) {
            final Instant first = upload(log, 10);
            for (int i = 0; i < 10; i++) {
                upload(log, 4);
            }
            await(() -> log.remoteStatus().localStartOffset() > 10);
            final List<String> small = dataKeys(store);
            try (LogTail tail = log.tail(0)) {
                assertRecord(0, tail.next(WAIT).orElseThrow());
                while (store.objects().containsKey(small.get(1))) {
                    upload(log, 4);
                }
                for (long offset = 1; offset < log.logEndOffset(); offset++) {
                    assertRecord(offset, tail.next(WAIT).orElseThrow());
                }
            }
            assertCopy(first, 0, 10);
        }
    }

    @Test
    void shouldWarnAndResumeWhenRecordsAreDeletedFromAFullStore() throws Exception {
        try (Warnings warnings = new Warnings();
                Log log = Log.openShared(
                        directory.resolve("own"),
                        Unflushed.builder().remote(store).build())) {
            upload(log, 100);
            final String first = dataKeys(store).get(0);
            upload(log, 1);
            store.use((operation, key, request) -> {
                if ("put replace".contains(operation) && store.objects().containsKey(first)) {
                    throw new NoSpaceException("the bucket is full");
                }
                request.run();
            });
            append(log, 1);
            assertFails(
                    RemoteStoreException.class,
                    "is full",
                    () -> log.core().archive().upload(WAIT, true));
            log.deleteRecordsBefore(100);
            assertEquals(102, log.upload(WAIT));
            await(() -> warnings.count("before their grace period ends") == 1);
            assertTrue(remote.verify().isIntact());
        }
    }
}
