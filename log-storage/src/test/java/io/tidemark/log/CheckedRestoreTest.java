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
import static io.tidemark.log.Archives.value;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore checks the archive before it fences a log, also when an open asks for it. */
@Tag("slow")
class CheckedRestoreTest {
    @TempDir(factory = MemoryDisk.class)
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

    private LogConfig.Builder plain() {
        return small(store).segmentBytes(1 << 20);
    }

    private LogConfig.Builder restoring() {
        return plain().restoreIfEmpty(true);
    }

    /** Uploads three objects of 500 records, with two blocks each. */
    private void write() throws InterruptedException {
        try (Log log = open("log", plain().retentionAge(Duration.ofDays(90)))) {
            for (int i = 0; i < 3; i++) {
                append(log, 100);
                log.upload(WAIT);
            }
            log.positions().commit("mail", 123);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "truncated", "bit"})
    void shouldFenceNoLogWithACorruptArchiveAndOfferTwoWaysOut(String how) throws Exception {
        write();
        final String key = dataKeys(store).get(1);
        final byte[] bytes = store.objects().get(key);
        switch (how) {
            case "missing" -> store.objects().remove(key);
            case "truncated" -> store.objects().put(key, Arrays.copyOf(bytes, bytes.length - 1));
            default -> bytes[bytes.length * 3 / 4] ^= 1;
        }
        final Path target = directory.resolve("new");
        assertFails(CorruptLogException.class, "--accept-loss", () -> remote.restore(target));
        assertFails(CorruptLogException.class, key, () -> open("new", restoring()));
        assertEquals(1, remote.describe().generation());

        remote.onCorruption(OnCorruption.SALVAGE);
        final long lost =
                remote.copyTo(directory.resolve("copy"), Long.MAX_VALUE).lostOffsets();
        assertEquals(remote.verify().lostOffsets(), lost);
        assertEquals(lost, remote.restore(target).lostOffsets());
        try (Log log = open("new", plain())) {
            assertRecord(0, log.read(0, 1).get(0));
            assertThrows(CorruptLogException.class, () -> log.read(999, 1));
            await(() -> remote.describe().lostOffsets() == lost);
            log.deleteRecordsBefore(1_000);
        }
        try (Log log = open("next", restoring())) {
            assertRecords(log, 1_000, 1_500);
        }
    }

    @Test
    void shouldRestoreIntoTheSameDirectoryAfterTheOriginalHasRepairedTheArchive() throws Exception {
        write();
        dataKeys(store).forEach(store.objects()::remove);
        assertFails(CorruptLogException.class, "lostOffsets=1500", () -> remote.restore(directory.resolve("new")));
        try (Log original = open("log", plain())) {
            await(() -> remote.verify().isIntact());
            assertRecords(original, 0, 1_500);
        }
        final RemoteSummary restored = remote.restore(directory.resolve("new"));
        assertEquals(restored.sizeBytes(), restored.verifiedBytes());
    }

    @Test
    void shouldNotMistakeWhatTheWriterDeletesMeanwhileForALoss() throws Exception {
        write();
        try (Log log = open("log", plain().remoteGracePeriod(Duration.ZERO))) {
            log.upload(WAIT);
            final MemoryObjectStore slow = store.newClient();
            final AtomicBoolean isFirst = new AtomicBoolean(true);
            final String first = dataKeys(store).get(0);
            slow.use((operation, key, request) -> {
                if (operation.equals("list") && isFirst.getAndSet(false)) {
                    log.deleteRecordsBefore(500);
                    assertDoesNotThrow(() -> log.upload(WAIT));
                    store.objects().remove(first);
                }
                request.run();
            });
            try (RemoteLog overtaken = RemoteLog.open(slow)) {
                assertEquals(500, overtaken.restore(directory.resolve("new")).startOffset());
            }
        }
    }

    @Test
    void shouldCreateALogAndThenRestoreItInEachNewContainer() throws Exception {
        Files.createDirectories(directory.resolve("run1/lost+found"));
        for (int run = 0; run < 3; run++) {
            try (Log log = open("run" + run, restoring().uploadInterval(Duration.ofHours(1 + run)))) {
                assertRecords(log, 0, 5L * run);
                assertEquals(
                        run == 0 ? Map.of() : Map.of("mail", 5L * run),
                        log.positions().all());
                assertEquals(Duration.ofHours(1 + run), log.config().remote().uploadInterval());
                append(log, 1);
                log.positions().commit("mail", log.logEndOffset());
            }
        }
        // A directory that has its log needs no store.
        store.use(DOWN);
        try (Log log = open("run2", restoring())) {
            assertEquals(15, log.logEndOffset());
        }
    }

    @Test
    void shouldNameTheOptionAndRestoreANamedLogWithIt() throws Exception {
        write();
        try (LogStore logs = LogStore.open(directory.resolve("logs"), EAGER)) {
            append(logs.openShared("other", Unflushed.CONFIG), 1);
            assertFails(
                    WriterFencedException.class, "restoreIfEmpty", () -> logs.openShared("orders", plain().build()));
            final Log log = logs.openShared("orders", restoring().build());
            assertRecords(log, 0, 1_500);
            assertEquals(Duration.ofDays(90), log.config().retentionAge());
            assertEquals(Map.of("mail", 123L), log.positions().all());
            assertFails(
                    IllegalStateException.class,
                    "log is open",
                    () -> logs.openShared("orders", restoring().build()));
            assertEquals(1_500, log.upload(WAIT));
        }
    }

    @Test
    void shouldStartNoEmptyLogWithoutTheStoreTheManifestOrALocation() throws Exception {
        write();
        store.use(DOWN);
        assertThrows(RemoteStoreException.class, () -> open("new", restoring().remoteTimeout(Duration.ofMillis(50))));
        store.use(MemoryObjectStore.HEALTHY);
        final byte[] manifest = store.objects().remove("manifest");
        assertFails(RemoteStoreException.class, "has no manifest", () -> open("new", restoring()));
        store.objects().put("manifest", Arrays.copyOf(manifest, 50));
        assertThrows(CorruptLogException.class, () -> open("new", restoring()));
        assertFails(
                IllegalArgumentException.class,
                "needs the location",
                () -> open("new", Unflushed.builder().restoreIfEmpty(true)));
        store.objects().put("manifest", manifest);
        try (Log log = open("new", restoring())) {
            assertRecords(log, 0, 1_500);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFinishAnInterruptedRestoreOfACompactedLog(boolean wasCompacted) throws Exception {
        try (Log log = open("log", plain().cleanupPolicy(wasCompacted ? CleanupPolicy.COMPACT : CleanupPolicy.NONE))) {
            for (int i = 0; i < 100; i++) {
                log.append(value(i), value(i));
            }
        }
        final LogConfig.Builder config =
                wasCompacted ? restoring() : restoring().cleanupPolicy(CleanupPolicy.COMPACT);
        store.use((operation, key, request) -> {
            if (operation.equals("replace")) {
                throw new IOException("access denied");
            }
            request.run();
        });
        assertThrows(RemoteStoreException.class, () -> open("new", config.remoteTimeout(Duration.ofMillis(200))));
        assertTrue(Files.exists(directory.resolve("new/log-0/tidemark.restoring")));
        store.use(MemoryObjectStore.HEALTHY);
        try (Log log = open("new", config.remoteTimeout(WAIT))) {
            assertEquals(CleanupPolicy.COMPACT, log.config().cleanupPolicy());
            assertEquals(0, log.remoteStatus().localStartOffset());
            assertRecords(log, 0, 100);
            assertEquals(100, log.upload(WAIT));
        }
    }
}
