package io.tidemark.log;

import static io.tidemark.log.Archives.DOWN;
import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertFails;
import static io.tidemark.log.Archives.assertRecord;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static io.tidemark.log.Archives.timeOf;
import static io.tidemark.log.Archives.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.MemoryObjectStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores and copies of an archive, also of a compacted log. */
class ArchiveRestoreTest {
    @TempDir
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();
    private final RemoteLog remote = RemoteLog.open(store);

    @AfterEach
    void closeRemote() {
        remote.close();
    }

    private Log open(String name, LogConfig.Builder config) {
        return Log.openShared(directory.resolve(name), config.build(), EAGER);
    }

    @Test
    void shouldRestoreRecordsSettingsAndPositionsAndLeaveTheRecordsInTheArchive() throws Exception {
        final LogConfig config;
        try (Log log = open("log", tiered(store).retentionAge(Duration.ofDays(90)))) {
            config = log.config();
            spill(log, 100);
            log.deleteRecordsBefore(7);
            log.positions().commit("mail", 123);
        }
        final RemoteSummary restored = remote.restore(directory.resolve("new"));
        final List<String> old = dataKeys(store);
        store.use((operation, key, request) -> (operation.equals("read") && old.contains(key)
                        ? DOWN
                        : MemoryObjectStore.HEALTHY)
                .send(operation, key, request));
        assertEquals(List.of(7L, 500L), List.of(restored.startOffset(), restored.endOffset()));
        try (Log log = open("new", Unflushed.builder().remote(store))) {
            assertEquals(config.remote(), log.config().remote());
            assertEquals(CleanupPolicy.NONE, log.config().cleanupPolicy());
            assertEquals(Duration.ofDays(90), log.config().retentionAge());
            append(log, 1);
            assertEquals(505, log.upload(WAIT));
            store.use(MemoryObjectStore.HEALTHY);
            try (LogTail tail = log.positions().tail("mail")) {
                assertRecord(123, tail.next(WAIT).orElseThrow());
            }
            assertRecords(log, 7, 505);
        }
    }

    @Test
    void shouldRestoreIntoAStoreWithTheLastEpoch() {
        try (Log log = open("log", small(store))) {
            log.replica().startEpoch(7);
            append(log, 2);
            log.positions().commit("mail", 3);
        }
        try (LogStore logs = LogStore.open(directory.resolve("logs"), EAGER)) {
            assertThrows(
                    WriterFencedException.class,
                    () -> logs.openShared("orders", small(store).build()));
            remote.restore(logs, "orders");
            final Log log = logs.openShared("orders", small(store).build());
            assertRecords(log, 0, 10);
            assertEquals(7, log.replica().latestEpoch());
            assertEquals(Map.of("mail", 3L), log.positions().all());
            assertFails(IllegalStateException.class, "log is open", () -> remote.restore(logs, "orders"));
        }
    }

    @Test
    void shouldRestoreOverNoRecordsAndFromNoEmptyLocation() {
        assertFails(RemoteStoreException.class, "has no archive", () -> remote.restore(directory.resolve("new")));
        assertFalse(Files.exists(directory.resolve("new")));
        open("log", small(store)).close();
        try (Log log = open("other", Unflushed.builder())) {
            append(log, 1);
        }
        assertFails(
                IllegalArgumentException.class, "already has a log", () -> remote.restore(directory.resolve("other")));
        assertEquals(1, remote.describe().generation());
        assertEquals(0, remote.restore(directory.resolve("new")).endOffset());
    }

    @Test
    void shouldCopyUpToAnOffsetOrATimeWithoutFencing() throws Exception {
        try (Log log = open("log", tiered(store).remoteGracePeriod(Duration.ZERO))) {
            spill(log, 100);
            assertEquals(
                    100,
                    remote.copyTo(directory.resolve("time"), Instant.ofEpochMilli(timeOf(99)))
                            .endOffset());
            log.deleteRecordsBefore(7);
            log.positions().commit("mail", 400);
            log.upload(WAIT);
            final List<Long> progress = new ArrayList<>();
            remote.onProgress((done, total) -> progress.add(total - done));
            assertEquals(200, remote.copyTo(directory.resolve("offset"), 203).endOffset());
            assertEquals(0, progress.get(progress.size() - 1));
            assertTrue(remote.copyTo(directory.resolve("half"), 250).sizeBytes()
                    < remote.describe().sizeBytes() * 0.6);
            assertFails(
                    IllegalArgumentException.class, "from 8 to 500", () -> remote.copyTo(directory.resolve("x"), 501));
            assertFails(
                    IllegalArgumentException.class,
                    "later time",
                    () -> remote.copyTo(directory.resolve("x"), Instant.EPOCH));
            spill(log, 1);
        }
        store.use(DOWN);
        try (Log copy = Log.open(directory.resolve("offset"))) {
            assertRecords(copy, 7, 200);
            assertEquals(Map.of("mail", 200L), copy.positions().all());
            assertEquals(RemoteConfig.OFF, copy.config().remote());
            assertEquals(CleanupPolicy.NONE, copy.config().cleanupPolicy());
        }
    }

    @Test
    void shouldNotOpenAnUnfinishedCopyAndFinishItOnTheNextAttempt() throws Exception {
        try (Log log = open("log", tiered(store))) {
            spill(log, 50);
            spill(log, 50);
        }
        final String last = dataKeys(store).get(dataKeys(store).size() - 1);
        store.use((operation, key, request) ->
                (key.equals(last) ? DOWN : MemoryObjectStore.HEALTHY).send(operation, key, request));
        assertThrows(RemoteStoreException.class, () -> remote.copyTo(directory.resolve("new"), Long.MAX_VALUE));
        assertFails(StorageException.class, "run the restore again", () -> Log.open(directory.resolve("new")));
        assertFalse(Log.verify(directory.resolve("new")).isIntact());
        store.use(MemoryObjectStore.HEALTHY);
        remote.copyTo(directory.resolve("new"), Long.MAX_VALUE);
        try (Log log = Log.open(directory.resolve("new"))) {
            assertRecords(log, 0, 500);
        }
    }

    @Test
    void shouldCopyFromTheNewStartIfTheWriterDeletesRecordsMeanwhile() throws Exception {
        try (Log log = open("log", tiered(store).remoteGracePeriod(Duration.ZERO))) {
            spill(log, 40);
            spill(log, 60);
            final MemoryObjectStore slow = store.newClient();
            slow.use((operation, key, request) -> {
                if (operation.equals("read")) {
                    log.deleteRecordsBefore(302);
                    assertDoesNotThrow(() -> log.upload(WAIT));
                    await(() -> dataKeys(store).get(0).compareTo("objects/00000000000000000303") > 0);
                }
                request.run();
            });
            try (RemoteLog overtaken = RemoteLog.open(slow)) {
                assertEquals(
                        302, overtaken.copyTo(directory.resolve("copy"), 500).startOffset());
            }
        }
        try (Log copy = Log.open(directory.resolve("copy"))) {
            assertRecords(copy, 302, 500);
        }
    }

    private LogConfig.Builder compacted() {
        return small(store)
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .tombstoneRetention(Duration.ZERO)
                .remoteGracePeriod(Duration.ZERO);
    }

    @Test
    void shouldFenceNoLogWithADamagedCompactedArchiveAndSalvageTheOtherBlocks() throws Exception {
        try (Log log = open("log", Unflushed.builder().remote(store).cleanupPolicy(CleanupPolicy.COMPACT))) {
            for (int i = 0; i < 500; i++) {
                log.append(value(i), value(i));
            }
            log.upload(WAIT);
            store.objects().get(dataKeys(store).get(0))[100_000] ^= 1;
            assertFails(CorruptLogException.class, "--salvage", () -> remote.restore(directory.resolve("new")));
            assertEquals(500, log.upload(WAIT));
        }
        final SalvageReport.LostRange lost = remote.verify().lostRanges().get(0);
        assertTrue(lost.fromOffset() > 100 && lost.nextValidOffset() < 300, lost::toString);
        remote.onCorruption(OnCorruption.SALVAGE).copyTo(directory.resolve("new"), Instant.MAX);
        assertEquals(List.of(lost), Log.verify(directory.resolve("new")).lostRanges());
        try (Log copy = Log.open(directory.resolve("new"))) {
            assertEquals(
                    500 - lost.nextValidOffset() + lost.fromOffset(),
                    tableOf(copy).size());
        }
    }

    @Test
    void shouldCountEachRecordOnceForSizeRetentionAfterARestore() throws Exception {
        try (Log log = open("log", small(store).retentionBytes(200_000))) {
            append(log, 100);
        }
        final long bytes = remote.describe().sizeBytes();
        remote.restore(directory.resolve("new"));
        try (Log log = open("new", small(store))) {
            append(log, 50);
            log.upload(WAIT);
            assertEquals(bytes + log.sizeBytes(), remote.describe().sizeBytes());
            assertRecords(log, 0, 750);
        }
    }

    @Test
    void shouldTellARestoredReaderOfTombstonesThatItMissed() {
        final LogConfig.Builder local =
                Unflushed.builder().cleanupPolicy(CleanupPolicy.COMPACT).tombstoneRetention(Duration.ZERO);
        try (Log log = open("log", local)) {
            log.append(value(0), value(0));
            log.positions().commit("mail", 1);
            log.append(value(0), null);
            log.append(value(2), value(2));
            while (log.tombstonesRemovedBelow() == 0) {
                log.compact();
            }
        }
        open("log", local.remote(store)).close();
        remote.restore(directory.resolve("new"));
        try (Log log = open("new", local);
                LogTail tail = log.positions().tail("mail")) {
            assertThrows(MissedTombstonesException.class, tail::advance);
            assertRecord(2, log.read(0, 9).get(0));
        }
    }

    private static Map<String, String> tableOf(Log log) {
        final Map<String, String> table = new TreeMap<>();
        for (final LogRecord record : log.read(log.logStartOffset(), 100_000)) {
            table.compute(
                    new String(record.key().orElseThrow(), UTF_8),
                    (key, old) -> record.hasValue() ? new String(record.value(), UTF_8) : null);
        }
        return table;
    }

    @Test
    void shouldShrinkAndRestoreTheArchiveOfACompactedLog() throws Exception {
        final Map<String, String> table;
        try (Log log = open("log", compacted())) {
            log.append("secret".getBytes(UTF_8), "hunter2".getBytes(UTF_8));
            for (int i = 0; i < 1_000; i++) {
                log.append(("key" + i % 10).getBytes(UTF_8), value(i));
            }
            log.append("secret".getBytes(UTF_8), null);
            while (log.tombstonesRemovedBelow() == 0) {
                log.compact();
            }
            await(() ->
                    store.objects().values().stream().noneMatch(bytes -> new String(bytes, UTF_8).contains("hunter2")));
            await(() -> remote.describe().sizeBytes() < 10_000);
            table = tableOf(log);
        }
        assertEquals(10, table.size());
        assertFails(IllegalArgumentException.class, "compaction", () -> remote.copyTo(directory.resolve("x"), 500));
        assertTrue(remote.verify().isIntact());
        assertEquals(1_002, remote.restore(directory.resolve("new")).endOffset());
        store.use(DOWN);
        try (Log log = open("new", Unflushed.builder().remote(store))) {
            assertEquals(table, tableOf(log));
            // The archive was rewritten before or after the tombstone went.
            assertTrue(!log.read(1_001, 1).isEmpty() || log.tombstonesRemovedBelow() == 1_002);
            assertEquals(1_002, log.append("key0".getBytes(UTF_8), value(0)));
            assertThrows(RemoteStoreException.class, log::compact);
            store.use(MemoryObjectStore.HEALTHY);
            assertEquals(1_003, log.upload(WAIT));
        }
    }

    @Test
    void shouldSalvageACompactedLogAndReadItsGapsFromTheArchiveLater() throws Exception {
        final Map<String, String> table;
        try (Log log = open("log", compacted())) {
            for (int i = 0; i < 1_000; i++) {
                log.append(("key" + (i % 100 == 0 ? i : 1)).getBytes(UTF_8), value(i));
            }
            log.compact();
            await(() -> remote.describe().sizeBytes() < 20_000);
            table = tableOf(log);
        }
        Files.write(directory.resolve("log/log-0/00000000000000000000.log"), new byte[300]);
        try (Log log = open("log", compacted().onCorruption(OnCorruption.SALVAGE))) {
            assertEquals(table, tableOf(log));
        }
        try (Log log = open("log", tiered(store).localRetentionAge(Duration.ZERO))) {
            await(() -> log.remoteStatus().localStartOffset() == 1_000);
            assertEquals(table, tableOf(log));
            assertEquals(200, log.read(101, 1).get(0).offset());
            assertEquals(100, log.cursorBefore(199).previous().orElseThrow().offset());
        }
    }
}
