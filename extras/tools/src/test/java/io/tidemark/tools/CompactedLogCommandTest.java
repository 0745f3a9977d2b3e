package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.Compression;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.tools.verify.PartitionReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code log verify} and {@code log dump} on compacted logs. */
class CompactedLogCommandTest {
    private static final LogConfig CONFIG = LogConfig.builder()
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .indexIntervalBytes(100)
            .build();

    @TempDir
    Path data;

    private static void fill(Log log) {
        for (int i = 0; i < 80; i++) {
            BatchBuilder batch = new BatchBuilder(1024).compression(i % 2 == 0 ? Compression.GZIP : Compression.NONE);
            batch.append(
                    i,
                    ("key" + i % 5).getBytes(UTF_8),
                    ((i < 75 ? "stale" : "fresh") + "v".repeat(90)).getBytes(UTF_8));
            batch.append(1000 - i, "deleted".getBytes(UTF_8), null);
            log.replica().append(batch.buffer(), 0, batch.build(7, (short) 0, 2 * i), i / 30);
        }
    }

    private void assertValid() {
        CommandRun verify = CommandRun.of("log", "verify", data.toString());
        assertEquals(0, verify.exitCode(), verify.describe());
        CommandRun dump = CommandRun.of("log", "dump", "--records", data.toString());
        assertEquals(0, dump.exitCode(), dump.describe());
        assertEquals(
                5, dump.out().lines().filter(line -> line.contains("fresh")).count(), dump.describe());
        assertFalse(dump.out().contains("stale"), dump.describe());
    }

    @Test
    void shouldIgnoreTheSegmentsOfAnEarlierCopy(@TempDir Path earlier) throws IOException {
        try (Log log = Log.openSingleWriter(data, CONFIG)) {
            fill(log);
        }
        List<Path> segments = PartitionReader.segmentsOf(data.resolve("log-0"));
        for (Path segment : segments) {
            Files.copy(segment, earlier.resolve(segment.getFileName()));
        }
        try (Log log = Log.openSingleWriter(data, CONFIG)) {
            log.compact();
            log.append("other".getBytes(UTF_8), new byte[1]);
            log.compact();
        }
        for (Path segment : segments) {
            if (!Files.exists(segment)) {
                Files.copy(earlier.resolve(segment.getFileName()), segment);
            }
        }
        assertValid();
        assertTrue(CommandRun.of("log", "verify", data.toString()).err().contains("an earlier copy has left"));
    }

    @Test
    void shouldDropForgottenReadersAsSalvageAdvises() throws IOException {
        try (Log log = Log.openSingleWriter(data, CONFIG)) {
            fill(log);
            log.positions().commit("reader", 10);
        }
        Files.delete(data.resolve("tidemark.positions"));
        String logDirectory = data.resolve("log-0").toString();
        CommandRun salvage = CommandRun.of("log", "salvage", data.toString());
        assertTrue(salvage.out().contains("log salvage " + logDirectory + " --drop-forgotten-readers"), salvage.out());
        CommandRun drop = CommandRun.of("log", "salvage", logDirectory, "--drop-forgotten-readers");
        assertTrue(drop.out().contains("dropped=true positions={}"), drop.describe());
        try (Log log = Log.openSingleWriter(data, LogConfig.defaults())) {
            assertEquals(CleanupPolicy.COMPACT, log.config().cleanupPolicy());
            log.positions().commit("reader", 12);
            assertEquals(12, log.positions().deleteConsumedRecords());
        }
    }

    @Test
    void shouldAcceptGapsButReportMissingSegment() throws IOException {
        try (Log log = Log.openSingleWriter(data, CONFIG)) {
            fill(log);
            log.replica().producers().scheduleSnapshot(160, into -> into.onBatch(7, (short) 0, 158, 158, 160, 921));
            log.compact();
        }
        assertValid();
        Files.delete(PartitionReader.segmentsOf(data.resolve("log-0")).get(1));
        assertTrue(CommandRun.of("log", "verify", data.toString())
                .out()
                .contains("offsets are missing before the segment"));
    }

    @Test
    void shouldAcceptGapsCopiedByAReplicaThatDoesNotCompact(@TempDir Path source) {
        try (Log leader = Log.openSingleWriter(source, CONFIG);
                Log follower = Log.openSingleWriter(data, LogConfig.defaults())) {
            fill(leader);
            leader.compact();
            leader.forEachBatch(0, Long.MAX_VALUE, batch -> {
                byte[] copy = new byte[batch.sizeInBytes()];
                batch.buffer().getBytes(batch.index(), copy);
                follower.replica().appendReplicated(Buffers.wrap(copy), 0, copy.length, batch.leaderEpoch());
            });
        }
        assertValid();
    }

    @Test
    void shouldReadInterruptedMerge() {
        FaultyFileSystem disk = new FaultyFileSystem();
        LogStore store = LogStore.open(data, LogStoreConfig.defaults(), disk, () -> 0, () -> 0);
        try {
            Log log = store.openLog(new TopicPartition("table", 0), new UUID(1, 1), CONFIG);
            fill(log);
            log.compact();
            log.append(new byte[1], new byte[1]);
            disk.failAll(
                    FaultyFileSystem.Call.DELETE,
                    path -> path.toString().endsWith(".log"),
                    new IOException("injected"));
            assertThrows(StorageException.class, log::compact);
        } finally {
            store.abandon();
        }
        assertValid();
    }
}
