package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.BEYOND_DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The setting {@code retentionConsumed}. A segment has three records. */
class ConsumedRetentionTest {
    private final TestTime time = new TestTime();

    @TempDir
    Path dir;

    private static LogConfig.Builder small() {
        return Unflushed.builder().segmentBytes(4096).batchBytesMax(4096);
    }

    private Log open(LogConfig.Builder config) {
        final LogStore store = LogStore.open(
                dir, LogStoreConfig.defaults(), new SystemFileSystem(), time.epochClock(), time.nanoClock());
        return StandaloneLogs.open(store, config.build(), false);
    }

    private static void append(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(new byte[1200]);
        }
        log.maintain();
    }

    private long startAfter(Duration wait, Log log) {
        time.pass(wait);
        log.maintain();
        return log.logStartOffset();
    }

    private long startSoon(Log log) {
        return startAfter(Duration.ofSeconds(2), log);
    }

    @Test
    void shouldDeleteNothingByDefault() {
        try (Log log = open(small())) {
            append(log, 10);
            log.positions().commit("a", 10);
            log.positions().tail("b").close();
            assertEquals(0, startAfter(Duration.ofDays(400), log));
            assertEquals(Map.of("a", 10L), log.positions().all());
        }
    }

    @Test
    void shouldDeleteWhatEveryReaderHasCommittedAlsoAfterAnOpenWithoutTheSetting() {
        try (Log log = open(small().retentionConsumed(Duration.ZERO))) {
            append(log, 10);
            assertEquals(0, startSoon(log));
            log.positions().tail("slow").close();
            log.positions().commit("fast", 10);
        }
        try (Log log = open(small())) {
            assertEquals(0, startSoon(log));
            log.positions().commit("slow", 4);
            assertEquals(4, startSoon(log));
            log.positions().delete("slow");
            assertEquals(10, startSoon(log));
        }
        try (Log log = open(small().retentionConsumed(LogConfig.FOREVER))) {
            append(log, 1);
            log.positions().commit("fast", 11);
            assertEquals(10, startSoon(log));
        }
    }

    @Test
    void shouldDeleteOnlyWhatIsBothOldAndConsumed() {
        try (Log log = open(small().retentionConsumed(Duration.ofDays(1)))) {
            append(log, 6);
            log.positions().commit("a", 2);
            assertEquals(0, startAfter(Duration.ofHours(23), log));
            append(log, 4);
            assertEquals(2, startAfter(Duration.ofHours(2), log));
            log.positions().commit("a", 10);
            assertEquals(6, startSoon(log));
            assertEquals(10, startAfter(Duration.ofDays(1), log));
        }
    }

    @Test
    void shouldLeaveRetentionAgeAHardLimit() {
        try (Log log = open(small().retentionConsumed(Duration.ZERO).retentionAge(Duration.ofHours(1)))) {
            append(log, 10);
            log.positions().commit("a", 0);
            assertTrue(startAfter(Duration.ofHours(2), log) >= 9);
        }
    }

    @Test
    void shouldWaitForAReaderThatBeganBeforeTheSetting() {
        try (LogStore store = LogStore.open(
                dir, LogStoreConfig.defaults(), new SystemFileSystem(), time.epochClock(), time.nanoClock())) {
            final Log log = StandaloneLogs.open(store, small().build(), false);
            append(log, 10);
            log.positions().commit("a", 10);
            try (LogTail tail = log.positions().tail("b")) {
                store.reconfigure(
                        log.partition(),
                        small().retentionConsumed(Duration.ZERO).build());
                assertEquals(0, startSoon(log));
                assertTrue(tail.advance());
                log.positions().commit("b", tail.position());
                assertEquals(1, startSoon(log));
            }
        }
    }

    @Test
    void shouldDeleteNothingWhilePositionsAreCorruptOrForgotten() throws IOException {
        try (Log log = open(small().retentionConsumed(Duration.ZERO))) {
            append(log, 10);
            log.positions().commit("a", 1);
        }
        Files.writeString(dir.resolve("tidemark.positions"), "position.a=9\n");
        try (Log log = open(small())) {
            assertEquals(0, startSoon(log));
            assertFalse(log.isFailed());
        }
        Log.salvage(dir);
        try (Log log = open(small())) {
            log.positions().commit("a", 10);
            assertEquals(0, startSoon(log));
        }
    }

    @Test
    void shouldRejectACompactedLogAndSpareOneWhosePolicyIsUnknown() throws IOException {
        final LogConfig.Builder both =
                small().retentionConsumed(Duration.ZERO).cleanupPolicy(CleanupPolicy.COMPACT_AND_DELETE);
        assertThrows(IllegalArgumentException.class, both::build);
        try (Log log = open(small().cleanupPolicy(CleanupPolicy.COMPACT))) {
            log.append(new byte[1], new byte[1]);
            log.positions().commit("a", 1);
        }
        assertThrows(IllegalArgumentException.class, () -> open(small().retentionConsumed(Duration.ZERO)));

        Files.writeString(dir.resolve("log-0/tidemark.settings"), "corrupt");
        try (Log log = open(small().retentionConsumed(Duration.ZERO))) {
            assertEquals(0, startSoon(log));
        }
    }

    @Test
    @Tag("slow")
    void shouldMakeRoomForAWaitingWriterInTheBackground() throws InterruptedException {
        final LogConfig config = small().cleanupPolicy(CleanupPolicy.NONE)
                .retentionConsumed(Duration.ZERO)
                .build();
        try (Log log = Log.openShared(
                dir, config, LogStoreConfig.builder().bytesMax(16_000).build())) {
            for (int i = 0; i < 40; i++) {
                log.positions().commit("a", log.appendWaiting(null, new byte[1200], BEYOND_DEADLINE) + 1);
            }
            await("the last deletion", () -> log.logStartOffset() == 40);
        }
    }
}
