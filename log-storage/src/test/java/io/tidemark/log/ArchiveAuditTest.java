package io.tidemark.log;

import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.testing.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A running log finds what its archive has lost, and repairs or reports it. */
@Tag("slow")
class ArchiveAuditTest {
    @TempDir(factory = MemoryDisk.class)
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();

    private Log open(LogConfig.Builder config) {
        return Log.openShared(directory.resolve("log"), config.build(), EAGER);
    }

    /** Uploads four objects of 500 records, with two blocks each. */
    private List<String> write(LogConfig.Builder config) throws InterruptedException {
        try (Log log = open(config.segmentBytes(1 << 20))) {
            for (int i = 0; i < 4; i++) {
                append(log, 100);
                log.upload(WAIT);
            }
        }
        return dataKeys(store);
    }

    /** Like {@link #write}, and deletes the records from the disk. */
    private List<String> writeAndSpill() throws InterruptedException {
        final List<String> keys = write(small(store));
        try (Log log = open(tiered(store))) {
            spill(log, 40);
        }
        return keys;
    }

    private void corrupt(String key, String how) {
        final byte[] bytes = store.objects().get(key).clone();
        switch (how) {
            case "missing" -> store.objects().remove(key);
            case "truncated" -> store.objects().put(key, Arrays.copyOf(bytes, bytes.length / 2));
            default -> {
                bytes[how.equals("index") ? bytes.length - 9 : bytes.length * 3 / 4] ^= 1;
                store.objects().put(key, bytes);
            }
        }
    }

    private void awaitIntact(Log log) {
        try (RemoteLog remote = RemoteLog.open(store)) {
            await(() -> remote.verify().isIntact() && log.remoteStatus().error() == null);
        }
    }

    private static String awaitLoss(Log log) {
        await(() -> log.remoteStatus().error() instanceof CorruptLogException);
        return log.remoteStatus().error().getMessage();
    }

    @Test
    void shouldUploadAgainWhatTheDiskStillHas() throws Exception {
        final List<String> keys = write(small(store));
        final List<String> kinds = List.of("missing", "truncated", "bit", "index");
        for (int i = 0; i < kinds.size(); i++) {
            corrupt(keys.get(i), kinds.get(i));
        }
        try (Warnings warnings = new Warnings();
                Log log = open(small(store))) {
            awaitIntact(log);
            await(() -> warnings.count("was uploaded again", "objectsSinceOpen=4") == 1);
        }
    }

    @Test
    void shouldReplaceALostPage() throws Exception {
        // Objects that are six hours apart are not merged.
        final AtomicLong nowNs = new AtomicLong();
        final LogConfig config = small(store).retentionAge(Duration.ofDays(400)).build();
        try (LogStore logs = LogStore.open(directory, EAGER, new SystemFileSystem(), () -> 1_000_000, nowNs::get)) {
            final Log log = logs.openShared("log", config);
            while (pages().isEmpty()) {
                nowNs.addAndGet(Duration.ofHours(6).toNanos());
                append(log, 1);
                log.upload(WAIT);
            }
        }
        pages().forEach(store.objects()::remove);
        try (Log log = Log.openShared(directory, config, EAGER)) {
            awaitIntact(log);
        }
    }

    private List<String> pages() {
        return store.objects().keySet().stream()
                .filter(key -> key.endsWith(".page"))
                .toList();
    }

    @Test
    void shouldReplaceALostObjectWhoseFirstRecordsAreDeleted() throws Exception {
        final String key = write(small(store)).get(0);
        try (Log log = open(small(store))) {
            log.deleteRecordsBefore(302);
        }
        corrupt(key, "missing");
        try (Log log = open(small(store));
                RemoteLog remote = RemoteLog.open(store)) {
            awaitIntact(log);
            remote.copyTo(directory.resolve("copy"), Long.MAX_VALUE);
        }
        try (Log copy = Log.open(directory.resolve("copy"))) {
            assertRecords(copy, 302, 2_000);
        }
    }

    @Test
    void shouldRewriteACompactedLogWhoseObjectHasOtherRecords() throws Exception {
        final LogConfig.Builder config = small(store).cleanupPolicy(CleanupPolicy.COMPACT);
        try (Log log = open(config)) {
            for (int i = 0; i < 300; i++) {
                log.append(Archives.value(i % 280), Archives.value(i));
            }
            log.compact();
        }
        dataKeys(store).forEach(store.objects()::remove);
        try (Log log = open(config);
                RemoteLog remote = RemoteLog.open(store)) {
            awaitIntact(log);
            remote.copyTo(directory.resolve("copy"), Long.MAX_VALUE);
        }
        try (Log copy = Log.open(directory.resolve("copy"))) {
            assertEquals(280, copy.read(0, 1_000).size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "bit"})
    void shouldReportWhatItCannotRepairUntilItIsPutBack(String how) throws Exception {
        final String key = writeAndSpill().get(1);
        final byte[] intact = store.objects().get(key);
        corrupt(key, how);
        try (Log log = open(tiered(store))) {
            final String message = awaitLoss(log);
            assertTrue(message.contains(key) && message.contains("nextOffset=1000;"), message);
            assertEquals(how.equals("missing"), message.contains("fromOffset=500,"), message);
            spill(log, 40);
            await(() -> store.objects().containsKey("lost"));
            store.objects().put(key, intact);
            await(() -> log.remoteStatus().error() == null && !store.objects().containsKey("lost"));
            assertRecords(log, 0, 2_400);
        }
    }

    @Test
    void shouldStopReportingWhatTheAdvisedDeletionHasPassed() throws Exception {
        corrupt(writeAndSpill().get(1), "truncated");
        try (Log log = open(tiered(store))) {
            final Matcher advice =
                    Pattern.compile("deleteRecordsBefore\\((\\d+)\\)").matcher(awaitLoss(log));
            assertTrue(advice.find());
            log.deleteRecordsBefore(Long.parseLong(advice.group(1)));
            assertNull(log.remoteStatus().error());
            log.upload(WAIT);
            awaitIntact(log);
            assertRecords(log, 1_000, 2_200);
        }
    }

    // Without the audit, retention would read only the index.
    @Test
    void shouldKeepRecordsOnTheDiskUntilTheirCorruptObjectIsReplaced() throws Exception {
        final String key = write(small(store)).get(1);
        corrupt(key, "bit");
        store.use((operation, name, request) -> {
            if (!operation.equals("put") || !name.startsWith(key.substring(0, 28))) {
                request.run();
            }
        });
        try (LogStore logs = LogStore.open(directory.resolve("log"), EAGER)) {
            final Log log = logs.openShared("log", small(store).build());
            assertTrue(awaitLoss(log).contains("the disk has these records"));
            logs.reconfigure(log.partition(), tiered(store).build());
            append(log, 40);
            log.upload(WAIT);
            await(() -> log.core().owners().segments().remote().isCheckBlocked());
            assertEquals(0, log.remoteStatus().localStartOffset());
            store.use(MemoryObjectStore.HEALTHY);
            spill(log, 0);
            assertRecords(log, 0, 2_200);
        }
    }

    @Test
    void shouldUploadAndCloseWhileTheAuditHangs() throws Exception {
        final List<String> keys = write(small(store));
        final CompletableFuture<Void> isHung = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        store.use((operation, key, request) -> {
            if (keys.contains(key)) {
                isHung.complete(null);
                released.join();
            }
            request.run();
        });
        try (Log log = open(small(store).segmentBytes(1 << 20).remoteTimeout(LogConfig.FOREVER))) {
            await(isHung::isDone);
            append(log, 1);
            assertEquals(2_005, log.upload(WAIT));
            assertNull(log.remoteStatus().error());
        } finally {
            released.complete(null);
        }
    }

    @Test
    void shouldUploadALostManifestAgainWhileItRunsAndWhenItOpens() throws Exception {
        try (Log log = open(tiered(store))) {
            spill(log, 40);
            store.objects().remove("manifest");
            spill(log, 40);
        }
        store.objects().remove("manifest");
        try (Log log = open(tiered(store))) {
            spill(log, 40);
            awaitIntact(log);
            assertRecords(log, 0, 600);
        }
    }

    @Test
    void shouldNotReplaceTheLostManifestOfALaterWriter() throws Exception {
        write(small(store));
        try (RemoteLog remote = RemoteLog.open(store)) {
            remote.restore(directory.resolve("new"));
        }
        try (Log restored =
                Log.openShared(directory.resolve("new"), small(store).build())) {
            append(restored, 1);
        }
        store.objects().remove("manifest");
        try (Log log = open(small(store))) {
            await(() -> log.remoteStatus().error() != null);
            assertFalse(store.objects().containsKey("manifest"));
        }
    }
}
