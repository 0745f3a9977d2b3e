package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers of a standalone log whose tombstones expire. It starts with the keys a, b and c at offsets 0 to 2. */
class MissedTombstonesTest {
    @TempDir
    private Path directory;

    private Log log;

    @BeforeEach
    void fill() {
        open(Duration.ofDays(1));
        List.of("a", "b", "c").forEach(this::put);
    }

    @AfterEach
    void close() {
        log.close();
    }

    private void open(Duration tombstoneRetention) {
        log = Log.openSingleWriter(
                directory,
                Unflushed.builder()
                        .cleanupPolicy(CleanupPolicy.COMPACT)
                        .segmentBytes(1024)
                        .batchBytesMax(1024)
                        .tombstoneRetention(tombstoneRetention)
                        .build());
    }

    private void reopen(Duration tombstoneRetention) {
        log.close();
        open(tombstoneRetention);
    }

    /** Each value fills a segment, so that a tail holds no later record in its buffer. */
    private void put(String key) {
        log.append(key.getBytes(UTF_8), new byte[900]);
    }

    /** Appends a tombstone and the key "end", and compacts twice: for the value, then for an expired tombstone. */
    private long delete(String key) {
        final long offset = log.append(key.getBytes(UTF_8), null);
        put("end");
        log.compact();
        log.compact();
        return offset;
    }

    private static List<String> keys(LogTail tail) {
        final List<String> keys = new ArrayList<>();
        while (tail.advance()) {
            keys.add(new String(LogRecord.copyOf(tail.record()).key().orElseThrow(), UTF_8));
        }
        return keys;
    }

    private void readOneAndCommit(String name) {
        try (LogTail tail = log.positions().tail(name)) {
            assertTrue(tail.advance());
            log.positions().commit(name, tail.position());
        }
    }

    @Test
    void shouldThrowUntilTheTailSeeks() {
        reopen(Duration.ZERO);
        try (LogTail tail = log.tail(0);
                LogTail unused = log.tail(0);
                LogTail atEnd = log.tail(3)) {
            assertEquals(List.of("a", "b", "c"), keys(tail));
            assertEquals(3, delete("a"));
            final MissedTombstonesException missed = assertThrows(MissedTombstonesException.class, tail::advance);
            assertEquals(3, missed.position());
            assertEquals(4, missed.removedBelow());
            assertThrows(MissedTombstonesException.class, () -> tail.next(Duration.ZERO));
            tail.seek(tail.position());
            assertEquals(List.of("end"), keys(tail));
            assertEquals(List.of("b", "c", "end"), keys(unused));
            assertThrows(MissedTombstonesException.class, atEnd::advance);
        }
    }

    /** The tombstone is the very next record of one reader, and the last record of the other (etcd issue 18089). */
    @Test
    void shouldTellStoredPositionsAtTheTombstoneButNotAfterIt() {
        log.positions().commit("at", 3);
        log.append("a".getBytes(UTF_8), null);
        log.positions().commit("after", 4);
        reopen(Duration.ZERO);
        log.compact();
        log.compact();
        reopen(Duration.ZERO);
        assertEquals(4, log.tombstonesRemovedBelow());
        try (LogTail at = log.positions().tail("at");
                LogTail after = log.positions().tail("after")) {
            assertThrows(MissedTombstonesException.class, at::advance);
            assertEquals(List.of(), keys(after));
            log.positions().commit("at", at.position());
        }
        try (LogTail at = log.positions().tail("at")) {
            assertThrows(MissedTombstonesException.class, at::advance);
            at.seek(at.position());
            log.positions().commit("at", at.position());
        }
        reopen(Duration.ZERO);
        try (LogTail at = log.positions().tail("at")) {
            assertEquals(List.of(), keys(at));
        }
    }

    @Test
    void shouldNotTellReadersThatBeganAfterTheValueWasGone() {
        readOneAndCommit("early");
        delete("a");
        readOneAndCommit("late");
        log.positions().commit("by-offset", 2);
        reopen(Duration.ZERO);
        log.compact();
        assertEquals(4, log.tombstonesRemovedBelow());
        readOneAndCommit("latest");
        reopen(Duration.ZERO);
        for (final String name : List.of("late", "by-offset", "latest")) {
            try (LogTail tail = log.positions().tail(name)) {
                assertEquals(List.of("c", "end"), keys(tail), name);
            }
        }
        try (LogTail early = log.positions().tail("early");
                LogTail placed = log.tail(1)) {
            assertThrows(MissedTombstonesException.class, early::advance);
            assertEquals(List.of("b", "c", "end"), keys(placed));
        }
        assertEquals(3, log.read(1, 10).size());

        delete("b");
        try (LogTail late = log.positions().tail("late")) {
            assertThrows(MissedTombstonesException.class, late::advance);
        }
    }

    @Test
    void shouldTellAReaderAtTheLogStartOnlyIfItHasReadBefore() {
        reopen(Duration.ZERO);
        readOneAndCommit("old");
        assertEquals(1, log.positions().deleteConsumedRecords());
        log.positions().commit("old", 1);
        log.positions().commit("new", 1);
        delete("a");
        try (LogTail old = log.positions().tail("old");
                LogTail fresh = log.positions().tail("new")) {
            assertThrows(MissedTombstonesException.class, old::advance);
            assertEquals(List.of("b", "c", "end"), keys(fresh));
        }
    }

    @Test
    void shouldStoreAnInheritedRemovalAtTheCloseAndInTheNextCycle() throws IOException {
        log.replica().inheritTombstoneRemoval(2);
        reopen(Duration.ofDays(1));
        assertEquals(2, log.tombstonesRemovedBelow());

        log.maintain();
        log.replica().inheritTombstoneRemoval(3);
        log.maintain();
        assertTrue(
                Files.readString(LogFile.CLEANER.in(directory.resolve("log-0"))).contains("removedBelow=3\n"));
    }

    @Test
    void shouldForgetRemovalsAboveATruncation() {
        reopen(Duration.ZERO);
        delete("a");
        readOneAndCommit("reader");
        assertEquals(3, log.truncateTo(3));
        put("d");
        try (LogTail tail = log.positions().tail("reader")) {
            assertEquals(List.of("c", "d"), keys(tail));
        }
        delete("b");
        try (LogTail tail = log.positions().tail("reader")) {
            assertThrows(MissedTombstonesException.class, tail::advance);
        }
    }

    @Test
    void shouldTellAReadOnlyTailAndItsBookmark() {
        reopen(Duration.ZERO);
        try (ReadOnlyLog files = Log.openReadOnly(directory);
                ReadOnlyTail early = files.tail(0);
                ReadOnlyTail late = files.tail(0)) {
            while (early.advance()) {
                assertTrue(early.position() <= 3);
            }
            final String bookmark = early.bookmark();
            delete("a");
            assertThrows(MissedTombstonesException.class, () -> early.next(DEADLINE));
            assertThrows(
                    MissedTombstonesException.class,
                    () -> files.resume(bookmark).advance());
            early.seek(early.position());
            assertTrue(early.advance());

            assertTrue(late.advance());
            try (ReadOnlyTail resumed = files.resume(late.bookmark())) {
                assertTrue(resumed.advance());
                assertEquals(2, resumed.record().offset());
            }
            assertEquals(3, files.read(1, 10).size());
        }
    }
}
