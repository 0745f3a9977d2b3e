package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.SmallLog.Stored;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CorruptCompactionTest {
    private final CompactedLog table = new CompactedLog();

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private Log open() {
        return table.open(new SystemFileSystem(), root);
    }

    @AfterEach
    void close() {
        table.close();
    }

    /** Segments have eight batches. Offset 12 supersedes offset 1. */
    private List<Stored> write(long start) throws IOException {
        final Log log = open();
        for (int i = 0; i < 32; i++) {
            SmallLog.append(log, 1, i == 9 ? "gone" : i == 1 || i == 12 ? "twice" : "k" + i % 2);
        }
        log.deleteRecordsBefore(start);
        table.close();
        return SmallLog.batches(root);
    }

    private void passTombstoneRetention() {
        table.time.pass(table.config.build().tombstoneRetention().plus(Duration.ofSeconds(2)));
        table.maintain();
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 7, 11, 16, 100})
    void shouldCompactAroundACorruptSegment(int index) throws IOException {
        final Stored corrupt = write(0).get(12);
        corrupt.flip(index, 1);
        final byte[] before = Files.readAllBytes(corrupt.file());
        try (Warnings warnings = new Warnings()) {
            final Log log = open();
            table.builder.append(32, "gone ".getBytes(UTF_8), null, new RecordHeaders());
            log.replica().append(table.builder.buffer(), 0, table.builder.build(-1, (short) -1, -1), 0);
            assertEquals(8, log.compact());
            passTombstoneRetention();
            SmallLog.append(log, 1, "k0");
            assertEquals(8, log.compact());
            passTombstoneRetention();

            assertEquals(1, warnings.count("compaction skips", "Log.salvage"));
            assertArrayEquals(before, Files.readAllBytes(corrupt.file()));
            assertEquals(List.of(1L, 8L), SmallLog.offsets(log.read(0, 2)));
            assertEquals(List.of(31L, 32L, 33L), SmallLog.offsets(log.read(16, 100)));

            log.deleteRecordsBefore(13);
            assertEquals(34, log.compact());
            passTombstoneRetention();
            assertEquals(List.of(31L, 33L), SmallLog.offsets(log.read(13, 100)));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 7, 11, 16, 100})
    void shouldCompactAReplicaWhoseDeletedRecordsAreCorrupt(int index) throws IOException {
        write(5).get(4).flip(index, 1);
        table.highWatermark.set(32);
        final Log log = open();
        assertEquals(32, log.compact());
        assertFalse(log.isFailed());
        assertEquals(List.of(9L, 12L, 30L, 31L), SmallLog.offsets(log.read(5, 100)));
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 100})
    void shouldFailAReplica(int index) throws IOException {
        write(0).get(12).flip(index, 1);
        table.highWatermark.set(32);
        assertThrows(CorruptLogException.class, open()::compact);
        assertTrue(table.log.isFailed());
    }
}
