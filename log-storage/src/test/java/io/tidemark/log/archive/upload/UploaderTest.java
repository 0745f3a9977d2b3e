package io.tidemark.log.archive.upload;

import static io.tidemark.log.archive.upload.SteppedArchive.DAY;
import static io.tidemark.log.archive.upload.SteppedArchive.HOUR;
import static io.tidemark.log.archive.upload.SteppedArchive.MINUTE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.WriterFencedException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an archive keeps and deletes, and what that costs, with a {@link SteppedArchive}. */
@Tag("slow")
class UploaderTest {
    private static final boolean IS_LONG = Boolean.getBoolean("tidemark.long");

    private final SteppedArchive log = new SteppedArchive();

    /** Uploads objects of ten records and about 100 KB, which are too far apart to be merged. */
    private void upload(int objects) throws IOException {
        for (int i = 0; i < objects; i++) {
            log.append(10, 10_000);
            log.roundAfter(6 * HOUR);
        }
    }

    private void failOn(String failing, boolean hasEffect) {
        log.store.use((operation, key, request) -> {
            if (hasEffect || !failing.contains(operation)) {
                request.run();
            }
            if (failing.contains(operation)) {
                throw new IOException("timeout");
            }
        });
    }

    private void assertNoGarbage() throws IOException {
        final Manifest manifest = log.manifest();
        final EntryTree tree = new EntryTree(log.store);
        for (final String key : log.keys(Entry.PREFIX)) {
            final long end = Entry.Key.parse(key).endOffset();
            assertTrue(
                    end > manifest.startOffset()
                            && tree.contains(manifest.contents().entries(), key, end),
                    key);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"deletion", "size", "age", "rewrite", "clone", "rewind"})
    void shouldKeepDroppedObjectsForTheGracePeriodAcrossRestartsAndClockChanges(String cause) throws IOException {
        log.settings.put("cleanupPolicy", cause.equals("rewrite") ? "compact" : "delete");
        log.open();
        upload(2);
        final Manifest older = log.manifest();
        upload(3);
        final Manifest before = log.manifest();
        switch (cause) {
            case "size" -> log.retention = new RetentionRules(Long.MAX_VALUE, 1);
            case "age" -> log.retention = new RetentionRules(HOUR, Long.MAX_VALUE);
            case "rewrite" -> {
                log.local.headMap(45L).clear();
                log.compaction = new Manifest.Compaction(50, 50, 50);
            }
            case "rewind" -> {
                final Claim claim = new Claim(log, "log", "a");
                claim.write(found -> claim.after(found, older, older.contents(), log.state()));
                log.open();
            }
            default -> {
                log.settings.put("remoteGracePeriod", cause.equals("clone") ? "PT0S" : "PT24H");
                log.deleteBelow(45);
            }
        }
        log.round();
        assertFalse(log.manifest()
                .contents()
                .entries()
                .containsAll(before.contents().entries()));
        for (int hour = 0; hour < 24; hour++) {
            log.wallShiftMs += 400 * DAY;
            log.roundAfter(HOUR);
            log.open();
            log.round();
            log.assertWhole(before);
        }
        log.roundAfter(HOUR);
        assertEquals(List.of(), log.warnings);
        log.roundAfter(2 * DAY);
        assertNoGarbage();
        assertEquals(List.of(), log.keys(SavedManifest.PREFIX));
    }

    /** Lets other processes work while the next request of a kind is in flight. */
    private void before(String delayed, Executable others) {
        log.store.use((operation, key, request) -> {
            if (operation.equals(delayed)) {
                log.store.use(MemoryObjectStore.HEALTHY);
                assertDoesNotThrow(others);
            }
            request.run();
        });
    }

    private void claim(boolean isRestore) throws IOException {
        final Claim claim = new Claim(log, "log", "a");
        final Manifest.Stored claimed = isRestore
                ? claim.takeOver(() -> log.nowMs, () -> log.state().wallMs())
                : claim.resume(null, log.end, log::state, log::input);
        log.uploader = new Uploader(log, new EntryTree(log), log::input, claimed);
    }

    @ParameterizedTest
    @CsvSource({"true, get", "true, replace", "false, get", "false, replace"})
    void shouldNotCountTheTimeOfASlowClaimTwice(boolean isRestore, String delayed) throws IOException {
        log.open();
        upload(3);
        final Manifest before = log.manifest();
        before(delayed, () -> {
            log.deleteBelow(20);
            log.roundAfter(20 * HOUR);
        });
        claim(isRestore);
        log.roundAfter(23 * HOUR);
        log.assertWhole(before);
        log.roundAfter(3 * HOUR);
        assertNoGarbage();
    }

    /** The restored log continues from the clock of the last manifest, so it is ten days behind the idle one. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotLetAReplacedWriterEndTheGracePeriodOfItsSuccessor(boolean hasSaved) throws IOException {
        log.open();
        upload(3);
        log.roundAfter(hasSaved ? 0 : 2 * DAY);
        final Manifest before = log.manifest();
        final Uploader replaced = log.uploader;
        log.nowMs += 10 * DAY;
        before("list", () -> {
            claim(true);
            log.deleteBelow(20);
            log.round();
        });
        if (hasSaved) {
            replaced.maintain(log.state());
        } else {
            assertThrows(IOException.class, () -> replaced.maintain(log.state()));
        }
        assertThrows(WriterFencedException.class, replaced::check);
        log.open();
        log.roundAfter(23 * HOUR);
        log.assertWhole(before);
    }

    @Test
    void shouldSaveNoManifestAndDeleteAtOnceWithoutAGracePeriod() throws IOException {
        log.settings.put("remoteGracePeriod", "PT0S");
        log.open();
        upload(3);
        log.deleteBelow(20);
        log.round();
        assertEquals(2, log.store.objects().size());
    }

    @Test
    void shouldCreateNoArchiveBesideTheSavedManifestsOfAnother() throws IOException {
        log.open();
        upload(1);
        log.store.objects().keySet().removeIf(key -> !key.startsWith(SavedManifest.PREFIX));
        log.uploader = null;
        assertThrows(IOException.class, log::open);
        log.store.objects().clear();
        log.open();
    }

    @Test
    void shouldKeepEverythingWhileTheOldestSavedManifestIsCorrupt() throws IOException {
        log.open();
        upload(3);
        log.roundAfter(2 * DAY);
        final Manifest before = log.manifest();
        log.deleteBelow(30);
        log.round();
        log.store.objects().put(log.keys(SavedManifest.PREFIX).get(0), new byte[9]);
        log.open();
        log.roundAfter(DAY);
        log.assertWhole(before);
        log.roundAfter(HOUR);
        assertEquals(List.of(Manifest.KEY), log.keys(""));
    }

    @ParameterizedTest
    @CsvSource({"retention, 1000", "forever, 1000", "archiveOnly, 1000", "queue, 1000", "noGrace, 1000"})
    @Sampled(every = 2)
    void shouldMergeAndDownloadLittleForALogThatIsWrittenEveryMinute(String kind, int bytes) throws IOException {
        final long ageMs = IS_LONG ? 7 * DAY : DAY;
        log.retention = kind.equals("forever") ? RetentionRules.KEEP_ALL : new RetentionRules(ageMs, Long.MAX_VALUE);
        log.settings.put("remoteGracePeriod", kind.equals("noGrace") ? "PT0S" : "PT24H");
        log.open();
        final Deque<Manifest> inGrace = new ArrayDeque<>();
        final long endMs = ageMs + (IS_LONG ? 2 * DAY : DAY + 2 * HOUR);
        while (log.nowMs < endMs) {
            if (log.nowMs == endMs - DAY) {
                log.requests.clear();
                log.downloadedBytes = 0;
                log.uploadedBytes = 0;
            }
            log.append(1, bytes);
            log.roundAfter(MINUTE);
            if (kind.equals("queue")) {
                log.deleteBelow(log.end);
            } else if (kind.equals("archiveOnly")) {
                log.deleteLocalBelow(log.end);
            }
            if (log.end % 97 == 0 && !kind.equals("noGrace")) {
                inGrace.add(log.manifest());
            }
            if (!inGrace.isEmpty() && inGrace.getFirst().clock().archiveMs() + DAY == log.nowMs) {
                log.assertWhole(inGrace.removeFirst());
            }
        }
        final Manifest manifest = log.manifest();
        System.err.println(kind + ": in a day, requests=" + log.requests + ", downloadedBytes=" + log.downloadedBytes
                + ", uploadedBytes=" + log.uploadedBytes + "; entries="
                + manifest.contents().entries().size() + ", keys="
                + log.keys("").size());
        log.assertWhole(manifest);
        assertTrue(log.downloadedBytes < 15_000_000);
        assertTrue(log.uploadedBytes < 5 * 1_440 * bytes + 2_000_000);
        assertTrue(log.keys(Entry.PREFIX).size() < (kind.equals("noGrace") ? 100 : 1_800));
        final long keptMinutes = manifest.endOffset() - manifest.startOffset();
        if (kind.equals("forever")) {
            assertTrue(manifest.contents().entries().size() <= 8 * endMs / DAY + 24);
        } else if (!kind.equals("queue")) {
            assertTrue(keptMinutes * MINUTE >= ageMs && keptMinutes * MINUTE <= ageMs + ageMs / 24 + MINUTE);
        }
    }

    @Test
    void shouldMergeTheOtherObjectsIfOneIsCorruptAndOnlyInTheArchive() throws IOException {
        log.open();
        for (int i = 0; i < 40; i++) {
            log.append(1, 100);
            log.round();
            log.deleteLocalBelow(log.end);
            if (i == 3) {
                log.store.objects().get(log.keys(".data").get(1))[70] ^= 1;
            }
        }
        final List<Entry> entries = log.manifest().contents().entries();
        assertEquals(2, entries.get(1).endOffset());
        assertTrue(entries.size() < 30, entries::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "read get", "replace", "put delete list"})
    void shouldLeaveNoCopiesBehindWhileUploadsFail(String failing) throws IOException {
        log.open();
        upload(1);
        final long before = log.storedBytes();
        log.append(100, 10_000);
        failOn(failing, !failing.equals("replace"));
        for (int i = 0; i < 50; i++) {
            log.append(1, 100);
            assertThrows(IOException.class, () -> log.roundAfter(5_000));
            assertTrue(log.storedBytes() < before + 1_100_000);
        }
        log.store.use(MemoryObjectStore.HEALTHY);
        log.round();
        log.assertWhole(log.manifest());
        log.roundAfter(2 * DAY);
        assertNoGarbage();
    }

    @Test
    void shouldLeaveNoCopiesBehindIfEveryRunDiesDuringItsUpload() throws IOException {
        log.open();
        log.append(10, 10_000);
        for (int i = 0; i < 5; i++) {
            log.store.use((operation, key, request) -> {
                request.run();
                if (operation.equals("put")) {
                    log.store.objects().put(key + ".0-1.tmp", new byte[1]);
                    throw new IllegalStateException("killed");
                }
            });
            assertThrows(IllegalStateException.class, log::round);
            assertEquals(2, log.keys(Entry.PREFIX).size());
            log.open();
        }
    }

    @Test
    void shouldLeaveNoCopiesBehindIfEveryRunEndsDuringARewrite() throws IOException {
        log.settings.put("cleanupPolicy", "compact");
        log.open();
        upload(3);
        log.compaction = new Manifest.Compaction(30, 30, 30);
        for (int run = 0; run < 5; run++) {
            log.open();
            log.uploadedBytes = 0;
            while (log.uploadedBytes == 0) {
                log.uploader.maintain(log.state());
            }
            log.append(1, 100);
            log.uploader.upload(log.state());
            assertEquals(3 + run + 2, log.keys(".data").size());
        }
    }

    @Test
    void shouldFailInsteadOfSpinningIfAFullStoreIgnoresDeletions() throws IOException {
        log.open();
        upload(3);
        log.store.use((operation, key, request) -> {
            if (!operation.equals("delete")) {
                request.run();
            }
        });
        log.quotaBytes = 0;
        log.deleteBelow(20);
        assertThrows(IOException.class, log::round);
        log.store.objects().subMap(SavedManifest.PREFIX, "i").clear();
        assertThrows(NoSpaceException.class, log::round);
    }

    @Test
    void shouldUploadABacklogInObjectsThatTheLinkCarriesAndReturnToLargeOnes() throws IOException {
        log.open();
        log.linkBytes = 100_000;
        log.append(1_000, 10_000);
        int failures = 0;
        while (log.manifest().endOffset() < log.end) {
            try {
                log.uploader.upload(log.state());
            } catch (final IOException e) {
                assertTrue(++failures < 15);
            }
        }
        assertTrue(log.uploadedBytes < 12_000_000);
        log.linkBytes = Long.MAX_VALUE;
        log.append(1_500, 10_000);
        while (log.uploader.upload(log.state())) {
            log.nowMs++;
        }
        assertTrue(log.manifest().contents().entries().stream().anyMatch(e -> e.level() == 0 && e.bytes() > 2_000_000));
        log.assertWhole(log.manifest());
    }

    @Test
    void shouldApplyRetentionButKeepTheGracePeriodWhileObjectsAreRejected() throws IOException {
        log.open();
        upload(3);
        final Manifest before = log.manifest();
        log.store.use((operation, key, request) -> {
            if (operation.equals("put") && key.endsWith(".data")) {
                throw new IOException("Quota exceeded for requests per minute");
            }
            request.run();
        });
        log.append(1, 100);
        log.deleteBelow(20);
        for (int hour = 0; hour < 30; hour++) {
            log.assertWhole(hour < 25 ? before : log.manifest());
            assertThrows(IOException.class, () -> log.roundAfter(HOUR));
        }
        assertEquals(1, log.keys(".data").size());
        assertEquals(List.of(), log.warnings);
    }

    @Test
    void shouldEndTheGracePeriodOfTheOldestObjectsFirst() throws IOException {
        log.open();
        upload(6);
        log.roundAfter(2 * DAY);
        log.deleteBelow(20);
        log.round();
        final Manifest newer = log.manifest();
        log.deleteBelow(40);
        log.round();
        log.quotaBytes = log.storedBytes();
        log.append(10, 10_000);
        log.round();
        log.assertWhole(newer);
        assertEquals(5, log.keys(".data").size());
        assertEquals(1, log.warnings.size());
    }

    /** The spare bytes are negative if a quota was lowered, or is checked late. */
    @ParameterizedTest
    @CsvSource({
        "deletion, 50000, false",
        "deletion, 0, false",
        "deletion, -150000, false",
        "deletion, 0, true",
        "age, 0, false",
        "age, -150000, true",
        "size, 50000, false",
        "size, 0, false",
        "size, 0, true"
    })
    void shouldFreeAFullStoreAndResume(String cause, long spareBytes, boolean restarts) throws IOException {
        log.open();
        upload(8);
        log.roundAfter(2 * DAY);
        log.quotaBytes = log.storedBytes() + spareBytes;
        log.append(20, 10_000);
        final String message = assertThrows(NoSpaceException.class, log::round).getMessage();
        assertTrue(message.contains("lower the retention or call deleteRecordsBefore"), message);
        log.assertWhole(log.manifest());
        assertEquals(0, log.manifest().startOffset());
        switch (cause) {
            case "deletion" -> log.deleteBelow(50);
            case "age" -> log.retention = new RetentionRules(2 * DAY + 15 * HOUR, Long.MAX_VALUE);
            default -> log.retention = new RetentionRules(Long.MAX_VALUE, restarts ? 600_000 : 650_000);
        }
        if (restarts) {
            log.open();
        }
        log.round();
        assertEquals(100, log.manifest().endOffset());
        assertEquals(
                cause.equals("size") ? restarts ? 40 : 30 : 50, log.manifest().startOffset());
        log.assertWhole(log.manifest());
    }

    /** Fills the store with a compacted log, of which each object but the first then loses most or all records. */
    private void fillAndCompact(long spareBytes) throws IOException {
        log.settings.put("cleanupPolicy", "compact");
        log.open();
        upload(8);
        log.roundAfter(2 * DAY);
        log.quotaBytes = log.storedBytes() + spareBytes;
        log.append(30, 10_000);
        assertThrows(NoSpaceException.class, log::round);
        log.local.subMap(10L, 80L).keySet().removeIf(offset -> offset % 10 > 0 || offset == 30);
        log.compaction = new Manifest.Compaction(80, 80, 80);
    }

    /** The copy of an object has 10 KB, and the manifest needs room too. */
    @ParameterizedTest
    @CsvSource({"50000, true", "15000, true", "10500, false", "5000, false", "0, false", "-500000, false"})
    void shouldRewriteACompactedLogInAFullStoreOnlyIfACopyFits(long spareBytes, boolean fits) throws IOException {
        fillAndCompact(spareBytes);
        checkRestoreAfterEachChange(log, offset -> log.local.ceilingKey(offset));
        if (!fits) {
            for (int i = 0; i < 3; i++) {
                final String message =
                        assertThrows(NoSpaceException.class, log::round).getMessage();
                assertTrue(message.contains("give the store more space"), message);
            }
            log.assertWhole(log.manifest());
            log.quotaBytes = log.storedBytes() + 50_000;
        }
        log.round();
        assertEquals(List.copyOf(log.local.keySet()), log.offsetsOf(log.manifest()));
        assertEquals(80, log.manifest().contents().compaction().safeBelow());
    }

    /** After each write and deletion, every object must be readable, and each key must have its latest value. */
    private static void checkRestoreAfterEachChange(SteppedArchive table, LongUnaryOperator keyOf) {
        table.store.use((operation, key, request) -> {
            request.run();
            if (operation.equals("replace") || operation.equals("delete")) {
                final Manifest manifest = table.manifest();
                final Map<Long, Long> latest = new HashMap<>();
                LongStream.range(0, manifest.endOffset()).forEach(at -> latest.put(keyOf.applyAsLong(at), at));
                final Map<Long, Long> restored = new HashMap<>();
                table.offsetsOf(manifest).forEach(at -> restored.put(keyOf.applyAsLong(at), at));
                assertEquals(latest, restored, operation + " " + key);
            }
        });
    }

    /** The live records need about half of the store, and compactions fall between any two steps. */
    @Test
    void shouldKeepUploadingACompactedLogWhoseLiveRecordsFit() throws IOException {
        for (int seed = 0; seed < (IS_LONG ? 60 : 1); seed++) {
            try {
                uploadCompacted(new SteppedArchive(), new SplittableRandom(seed));
            } catch (final IOException | AssertionError e) {
                throw new AssertionError("seed=" + seed + ": " + e, e);
            }
        }
    }

    private static void uploadCompacted(SteppedArchive table, SplittableRandom random) throws IOException {
        table.settings.put("cleanupPolicy", "compact");
        table.quotaBytes = 200_000L + random.nextInt(50_000);
        table.open();
        final List<Integer> keys = new ArrayList<>();
        checkRestoreAfterEachChange(table, offset -> keys.get((int) offset));
        for (int round = 0; round < 60; round++) {
            table.append(1 + random.nextInt(20), 1_000);
            while (keys.size() < table.end) {
                keys.add(random.nextInt(100));
            }
            for (int steps = 0; table.uploader.manifest().endOffset() < table.end; steps++) {
                assertTrue(steps < 300, "the uploads do not resume");
                table.nowMs += MINUTE;
                boolean compacts = random.nextInt(30) == 0;
                try {
                    table.uploader.upload(table.state());
                    table.uploader.maintain(table.state());
                } catch (final NoSpaceException e) {
                    compacts = true;
                    if (table.compaction.cleanedOffset() == table.manifest().endOffset()) {
                        // The rewrite has no room for its next copy.
                        table.quotaBytes += 2_000;
                    }
                }
                final int limit = (int) table.uploader.manifest().endOffset();
                if (compacts) {
                    final List<Integer> archived = keys.subList(0, limit);
                    table.local
                            .headMap((long) limit)
                            .keySet()
                            .removeIf(offset -> archived.lastIndexOf(keys.get(offset.intValue())) > offset);
                    table.compaction = new Manifest.Compaction(limit, limit, 0);
                }
            }
        }
        assertTrue(table.quotaBytes < 300_000, () -> "quotaBytes=" + table.quotaBytes);
        assertTrue(table.offsetsOf(table.manifest()).containsAll(table.local.keySet()));
    }

    @Test
    void shouldListAlmostNothingForAnIdleLog() throws IOException {
        log.open();
        upload(3);
        log.roundAfter(2 * DAY);
        log.requests.clear();
        for (int minute = 0; minute < 1_440; minute++) {
            log.roundAfter(MINUTE);
        }
        assertTrue(log.requests.values().stream().allMatch(count -> count < 5), log.requests::toString);
    }
}
