package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.replica.shared.ReplicaLimits;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a replica knows of evictions and ages, also after a restart. */
class ReplicaRetentionTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final long LIMIT_BYTES = 4_000;
    private static final long HOUR_MS = 3_600_000;
    private static final RetentionRules TEN_HOURS = new RetentionRules(10 * HOUR_MS, Long.MAX_VALUE);

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final TestTime time = new TestTime();
    private final FaultyFileSystem fileSystem = new FaultyFileSystem();
    private LogStore store;
    private Log log;
    private Duration interval = Duration.ZERO;
    private boolean hasRole = true;
    private RetentionRules keptByOthers = TEN_HOURS;

    private final class AllCommitted implements ReplicaLimits {
        @Override
        public long getAsLong() {
            return log == null || !hasRole ? -1 : log.logEndOffset();
        }

        @Override
        public long committedOffset() {
            return getAsLong();
        }

        @Override
        public void onPinned(long belowOffset, boolean isOverSizeLimit) {}

        @Override
        public boolean isNeededToDecide(RecordBatch batch) {
            return false;
        }

        @Override
        public boolean mustKeepFetching() {
            return false;
        }
    }

    private void open(String directory, long limitBytes) {
        fileSystem.useClock(time.epochClock()::time);
        final LogStoreConfig config = LogStoreConfig.builder()
                .retentionInterval(interval)
                .bytesMax(limitBytes)
                .build();
        store = LogStore.open(root.resolve(directory), config, fileSystem, time.epochClock(), time.nanoClock());
        log = store.openReplica(
                ORDERS,
                new UUID(4, 2),
                Unflushed.builder()
                        .segmentBytes(1024)
                        .batchBytesMax(1024)
                        .retentionAge(Duration.ofHours(10))
                        .build(),
                new AllCommitted());
        log.replica().retention().compareWith(() -> keptByOthers);
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Each record fills a segment. */
    private void fill(int epoch, int count) {
        for (int i = 0; i < count; i++) {
            append(log, epoch, "x".repeat(800));
        }
        pass(0);
    }

    private void pass(int hours) {
        time.pass(Duration.ofHours(hours));
        for (int i = 0; i < 3; i++) {
            time.pass(Duration.ofMillis(200));
            store.maintain();
            log.doOwnerWork();
        }
    }

    private void killAndOpenWithoutLimit() {
        store.abandon();
        open("a", LogConfig.UNLIMITED);
    }

    private long hoursAt(long offset) {
        return log.replica().retention().agesAt(offset).lastAgeMs() / HOUR_MS;
    }

    @Test
    void shouldRememberAnEvictionUntilItsRecordsAreDeleted() {
        open("a", LIMIT_BYTES);
        fill(3, 6);
        fill(4, 4);
        killAndOpenWithoutLimit();
        assertEquals(
                new Eviction(0, 6, 3, LIMIT_BYTES, RetentionRules.KEEP_ALL),
                log.replica().retention().eviction());

        log.replica().scheduleDeleteBefore(2);
        pass(0);
        killAndOpenWithoutLimit();
        assertEquals(2, log.replica().retention().partitionStartOffset());

        pass(11);
        assertEquals(10, log.replica().retention().partitionStartOffset());
        assertNull(log.replica().retention().eviction());
    }

    @Test
    void shouldLearnFromItsLeaderWhatAnEarlierReleaseHasEvicted() throws IOException {
        open("a", LIMIT_BYTES);
        fill(0, 10);
        store.close();
        Files.delete(root.resolve("a/orders-0/tidemark.evicted"));
        open("a", LIMIT_BYTES);
        fill(0, 2);
        assertEquals(6, log.replica().retention().partitionStartOffset());

        log.replica().retention().onLeaderStart(1);
        pass(0);
        killAndOpenWithoutLimit();
        assertEquals(
                new Eviction(1, 8, 0, LIMIT_BYTES, RetentionRules.KEEP_ALL),
                log.replica().retention().eviction());
    }

    @Test
    void shouldEvictOnAFullDiskAndStoreThatLater() {
        open("a", LIMIT_BYTES);
        rejectEvictionFiles();
        fill(0, 10);
        assertEquals(List.of(0L, 6L), starts());

        fileSystem.heal();
        pass(1);
        assertTrue(Files.exists(root.resolve("a/orders-0/tidemark.evicted")));
        killAndOpenWithoutLimit();
        assertEquals(
                new Eviction(0, 6, 0, LIMIT_BYTES, RetentionRules.KEEP_ALL),
                log.replica().retention().eviction());
    }

    @Test
    void shouldKnowOfAnEvictionThatWasNeverStored() {
        open("a", LIMIT_BYTES);
        fill(0, 10);
        log.replica().scheduleDeleteBefore(2);
        pass(0);
        rejectEvictionFiles();
        fill(0, 3);
        killAndOpenWithoutLimit();
        assertEquals(List.of(2L, 9L), starts());

        store.close();
        open("a", LogConfig.UNLIMITED);
        assertEquals(List.of(2L, 9L), starts());
    }

    @Test
    void shouldEvictIfTheDirectoryHasNoRoomForANewName() {
        open("a", LIMIT_BYTES);
        fileSystem.failAll(Call.RENAME, file -> true, new NoSpaceException("injected"));
        fill(0, 10);
        assertEquals(List.of(0L, 6L), starts());
        assertFalse(log.isFailed());
        assertFalse(Files.exists(root.resolve("a/orders-0/00000000000000000000.log")));

        fileSystem.heal();
        killAndOpenWithoutLimit();
        assertEquals(List.of(0L, 6L), starts());
    }

    private void rejectEvictionFiles() {
        fileSystem.failAll(Call.WRITE, file -> file.toString().contains("evicted"), new NoSpaceException("injected"));
    }

    private List<Long> starts() {
        return List.of(log.replica().retention().partitionStartOffset(), log.logStartOffset());
    }

    @Test
    void shouldEvictWhatOnlyItsOwnRetentionDeletes() {
        keptByOthers = new RetentionRules(20 * HOUR_MS, Long.MAX_VALUE);
        open("a", LogConfig.UNLIMITED);
        fill(0, 3);
        pass(9);
        fill(0, 2);
        pass(2);
        killAndOpenWithoutLimit();
        assertEquals(
                new Eviction(0, 3, 0, Long.MAX_VALUE, TEN_HOURS),
                log.replica().retention().eviction());

        keptByOthers = TEN_HOURS;
        pass(11);
        assertEquals(List.of(5L, 5L), starts());
    }

    @Test
    void shouldStoreNothingForARetentionThatAllReplicasShare() {
        open("a", LogConfig.UNLIMITED);
        fill(0, 3);
        pass(11);

        assertEquals(List.of(3L, 3L), starts());
        assertFalse(Files.exists(root.resolve("a/orders-0/tidemark.evicted")));
    }

    @Test
    void shouldDeleteAsSoonAsAReopenedReplicaHasARole() {
        interval = Duration.ofDays(1);
        open("a", LogConfig.UNLIMITED);
        fill(0, 3);
        store.close();
        time.pass(Duration.ofHours(11));
        hasRole = false;
        open("a", LogConfig.UNLIMITED);
        pass(0);
        assertEquals(0, log.logStartOffset());

        hasRole = true;
        pass(0);
        assertEquals(3, log.logStartOffset());
    }

    @Test
    void shouldCountAllAsEvictedIfTheFileIsCorrupt() throws IOException {
        open("a", LIMIT_BYTES);
        fill(0, 10);
        Files.writeString(root.resolve("a/orders-0/tidemark.evicted"), "version=1");
        killAndOpenWithoutLimit();

        assertEquals(
                new Eviction(0, 6, -1, 0, RetentionRules.KEEP_NONE),
                log.replica().retention().eviction());
    }

    @Test
    void shouldKeepAgesAcrossATruncation() {
        open("a", LogConfig.UNLIMITED);
        fill(0, 3);
        pass(9);
        fill(0, 2);
        log.truncateTo(4);
        pass(0);
        assertEquals(0, log.logStartOffset());

        pass(2);
        assertEquals(3, log.logStartOffset());
    }

    @Test
    void shouldDateRecordsThatWereAppendedJustBeforeATruncation() {
        interval = Duration.ofDays(1);
        open("a", LogConfig.UNLIMITED);
        pass(0);
        append(log, 0, "kept");
        append(log, 0, "removed");
        try (LogSlice lease = new LogSlice()) {
            // The file is trimmed only after the lease, which changes its modification time.
            log.read(0, 1, Long.MAX_VALUE, lease);
            log.truncateTo(1);
            time.pass(Duration.ofHours(5));
        }
        pass(0);
        pass(1);

        assertEquals(6, hoursAt(0));
    }

    @Test
    void shouldKeepALeadersAgesExceptForReplacedRecords() {
        open("a", LogConfig.UNLIMITED);
        fill(0, 4);
        log.replica().retention().adoptAge(4, 9 * HOUR_MS);
        pass(0);
        log.truncateTo(2);
        fill(1, 2);
        killAndOpenWithoutLimit();
        assertEquals(List.of(9L, 0L), List.of(hoursAt(1), hoursAt(2)));

        pass(2);
        assertEquals(2, log.logStartOffset());
    }

    @Test
    void shouldNotGiveALeadersAgeToLaterRecordsOfTheSegment() {
        open("a", LogConfig.UNLIMITED);
        append(log, 0, "old");
        log.replica().retention().adoptAge(1, 9 * HOUR_MS);
        pass(0);
        append(log, 0, "new");
        assertEquals(0, hoursAt(0));

        log.replica().retention().adoptAge(1, 9 * HOUR_MS);
        killAndOpenWithoutLimit();
        pass(9);
        assertEquals(0, log.logStartOffset());
    }

    @Test
    void shouldIgnoreTheTimesOfAnotherDataDirectory() throws IOException {
        open("b", LogConfig.UNLIMITED);
        fill(0, 2);
        store.close();
        open("a", LogConfig.UNLIMITED);
        pass(20);
        fill(0, 2);
        Files.copy(root.resolve("b/orders-0/tidemark.ages"), root.resolve("a/orders-0/tidemark.ages"));
        killAndOpenWithoutLimit();

        assertEquals(0, hoursAt(0));
    }
}
