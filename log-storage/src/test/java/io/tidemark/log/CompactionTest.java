package io.tidemark.log;

import static io.tidemark.log.CompactedLog.DATA;
import static io.tidemark.log.CompactedLog.PARTITION;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("windows")
@Tag("both-modes")
class CompactionTest {
    private final FaultyFileSystem disk = new FaultyFileSystem(CompactedLog.memory(), 1);
    private final CompactedLog table = new CompactedLog();

    private Log open() {
        return table.open(disk, DATA);
    }

    private Log reopen() {
        table.close();
        return open();
    }

    private void pass(Duration time) {
        table.time.pass(time);
        table.maintain();
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @Tag("slow")
    @Sampled(every = 2)
    void shouldMatchModelWithSmallKeyMap(Compression compression) {
        final SplittableRandom random = new SplittableRandom(compression.label().hashCode());
        table.builder.compression(compression);
        table.storeConfig.cleanerMemoryBytes(2048).mappingsMax(2);
        table.config.tombstoneRetention(Duration.ZERO).dirtyRatioMin(0.1);
        open();
        for (int round = 0; round < 80; round++) {
            table.appendRandom(random, 4, 100);
            final long end = table.log.logEndOffset();
            table.highWatermark.set(end);
            table.log.replica().limitTombstoneRemoval(end);
            table.appendRandom(random, 3, 100);
            for (int steps = random.nextInt(30); steps > 0; steps--) {
                table.store.maintain();
            }
            switch (random.nextInt(8)) {
                case 0 -> reopen();
                case 1 -> table.log.deleteRecordsBefore(random.nextLong(end));
                case 2 ->
                    table.appended
                            .subList((int) table.log.truncateTo(end), table.appended.size())
                            .clear();
                default -> assertFalse(table.log.isFailed());
            }
            table.check();
        }
        assertTrue(table.log.cleanedOffset() > table.log.logStartOffset());
        table.highWatermark.set(Long.MAX_VALUE);
        table.log.replica().limitTombstoneRemoval(Long.MAX_VALUE);
        table.log.compact();
        table.maintain();
        table.check();
        assertEquals(table.expected().size(), table.records().size());
    }

    @Test
    void shouldKeepTombstoneUntilExpiredAndBelowLimit() {
        table.highWatermark.set(4);
        open();
        table.append("a=1", "b=1", "a", "b");
        table.log.compact();
        table.log.replica().limitTombstoneRemoval(4);
        pass(Duration.ofHours(23));
        assertEquals(4, reopen().cleanedOffset());
        pass(Duration.ofHours(2));
        assertEquals(List.of("a", "b"), table.records());
        table.log.replica().limitTombstoneRemoval(3);
        table.maintain();
        assertEquals(List.of("b"), table.records());
    }

    @Test
    @Tag("slow")
    void shouldExpireTombstonesDespiteFrequentPasses() {
        open();
        for (int i = 0; i < 100; i++) {
            table.append("key" + i);
            table.log.compact();
            table.time.pass(Duration.ofMinutes(30));
        }
        final int kept = table.records().size();
        assertTrue(kept >= 48 && kept < 54, "kept=" + kept);
    }

    @Test
    void shouldNotLetUncommittedRecordSupersede() {
        table.highWatermark.set(2);
        open();
        table.append("a=1", "a=2");
        table.log.compact();
        table.append("a=3");
        assertEquals(2, table.log.compact());
        assertEquals(List.of("a=2", "a=3"), table.records());
    }

    @Test
    void shouldCompactAgainAfterTruncation() {
        open();
        table.append("a=1", "b=1");
        table.log.compact();
        table.log.truncateTo(0);
        table.appended.clear();
        table.append("c=1", "c=2");
        assertEquals(0, reopen().cleanedOffset());
        table.log.compact();
        assertEquals(List.of("c=2"), table.records());
    }

    @Test
    void shouldApplyLagsAndDirtyRatio() {
        table.config
                .dirtyRatioMin(0.9)
                .segmentAge(Duration.ofMinutes(1))
                .compactionLagMin(Duration.ofHours(1))
                .compactionLagMax(Duration.ofHours(5));
        open();
        table.append("a=1", "a=2");
        table.maintain();
        pass(Duration.ofMinutes(59));
        assertEquals(0, table.log.cleanedOffset());
        pass(Duration.ofMinutes(1));
        assertEquals(List.of("a=2"), table.records());
        table.append("a=3");
        table.maintain();
        pass(Duration.ofHours(2));
        assertEquals(List.of("a=2", "a=3"), table.records());
        pass(Duration.ofHours(3));
        assertEquals(List.of("a=3"), table.records());
    }

    @Test
    void shouldApplyRetentionOnlyWithDeletePolicy() {
        table.storeConfig.bytesMax(1);
        table.config.retentionBytes(1);
        open();
        table.appendRandom(new SplittableRandom(1), 30, 20);
        table.maintain();
        pass(Duration.ofDays(30));
        assertEquals(0, table.log.logStartOffset());
        table.store.reconfigure(
                PARTITION,
                table.config
                        .cleanupPolicy(CleanupPolicy.parse("delete, compact"))
                        .build());
        table.maintain();
        assertEquals(List.of(), table.records());
    }

    @Test
    void shouldKeepSegmentAgeThroughCompactionAndRestart() {
        disk.useClock(table.time.epochClock()::time);
        table.config.cleanupPolicy(CleanupPolicy.COMPACT_AND_DELETE).retentionAge(Duration.ofDays(7));
        open();
        table.append("old=1", "a=1");
        table.log.compact();
        pass(Duration.ofDays(5));
        table.append("a=2");
        table.log.compact();
        reopen();
        pass(Duration.ofDays(3));
        assertEquals(List.of("a=2"), table.records());
    }

    @Test
    void shouldKeepProducerStateAndSnapshot() {
        final Log log = open();
        for (int sequence = 0; sequence < 9; sequence++) {
            table.appendAs(7, sequence, "a=" + sequence);
        }
        table.append("a=9", "a=10");
        log.replica().producers().scheduleSnapshot(11, into -> into.onBatch(7, (short) 0, 8, 8, 9, 8));
        log.compact();
        final List<Integer> sequences = new ArrayList<>();
        log.forEachBatch(0, 9, batch -> sequences.add(batch.baseSequence()));
        assertEquals(List.of(0, 4, 5, 6, 7, 8), sequences);
        assertEquals(List.of("a=10"), table.records());
        assertEquals(10, log.offsetForTimestamp(0));
        assertEquals(11, reopen().replica().producers().replay((ProducerBatches)
                (id, epoch, sequence, base, next, time) -> assertEquals(8, sequence)));
    }

    @Test
    void shouldNotLetAbortedRecordSupersede() {
        final Log log = open();
        table.append("a=committed");
        for (final boolean isMarker : List.of(false, true)) {
            final BatchBuilder batch = new BatchBuilder(256).transactional(true).control(isMarker);
            batch.append(1, isMarker ? new byte[4] : "a".getBytes(UTF_8), new byte[6]);
            log.replica().append(batch.buffer(), 0, batch.build(7, (short) 0, 0), 0);
        }
        assertEquals(3, log.compact());
        assertEquals(List.of("a=committed"), table.records());
    }

    @Test
    void shouldRejectNewRecordsWithoutKeyAndKeepOldOnes() {
        table.config.cleanupPolicy(CleanupPolicy.DELETE);
        final Log log = open();
        log.append(new byte[1]);
        log.append(null, null);
        assertThrows(IllegalStateException.class, log::compact);
        table.store.reconfigure(
                PARTITION,
                log.config().toBuilder().cleanupPolicy(CleanupPolicy.COMPACT).build());
        assertTrue(assertThrows(InvalidBatchException.class, () -> log.append(new byte[1]))
                .getMessage()
                .contains("requires keys"));
        log.append(new byte[0], new byte[1]);
        log.append(new byte[0], new byte[2]);
        log.compact();
        assertEquals(
                List.of(0L, 1L, 3L),
                log.read(0, 9).stream().map(LogRecord::offset).toList());
    }

    @Test
    void shouldCompactKeysLargerThanTheMap() {
        table.storeConfig.cleanerMemoryBytes(1024);
        table.config.segmentBytes(4096).batchBytesMax(4096);
        open();
        final String key = "k".repeat(1200);
        table.append(key + "a=1", key + "b=1", key + "a=2");
        table.log.compact();
        assertEquals(List.of(key + "b=1", key + "a=2"), table.records());
    }

    @Test
    void shouldContinueAfterFullDisk() {
        table.storeConfig.reserveBytes(1 << 20);
        open();
        table.append("a=1", "a=2");
        disk.usableBytes(1 << 14);
        assertThrows(DiskFullException.class, table.log::compact);
        disk.usableBytes(3 << 18);
        table.maintain();
        assertEquals(List.of("a=2"), table.records());
    }

    @Test
    void shouldNotGiveCorruptBytesNewChecksum() throws IOException {
        open();
        table.append("a=1", "a=22222222");
        try (FileHandle file = disk.open(DATA.resolve("table-0/00000000000000000000.log"), OpenMode.WRITE)) {
            file.write(ByteBuffer.allocate(1), table.log.sizeBytes() - 8);
        }
        table.highWatermark.set(2);
        assertThrows(CorruptLogException.class, table.log::compact);
        assertTrue(table.log.isFailed());
    }

    @Test
    void shouldKeepReplicatedGapsThroughPowerFailure() throws IOException {
        open();
        for (int i = 0; i < 5; i++) {
            TestBatches.appendReplicated(table.log, TestBatches.replicated(10L * i, 0, "v".repeat(600)));
        }
        table.log.flush();
        PowerFailures.writeDurableImage(disk, DATA, Path.of("/image"));
        disk.reboot("another-boot");
        assertEquals(41, table.open(disk, Path.of("/image")).logEndOffset());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4})
    void shouldKeepRecordsAppendedAfterTruncatingIntoGap(int offset) throws IOException {
        open();
        for (final String record : List.of("a=1", "b=1", "c=1", "c=2", "c=3")) {
            table.append(record);
        }
        table.log.compact();
        assertEquals(2, table.log.truncateTo(offset));
        table.appended.subList(2, 5).clear();
        table.append("d=1");
        table.log.flush();
        PowerFailures.writeDurableImage(disk, DATA, Path.of("/image"));
        disk.reboot("another-boot");
        table.open(disk, Path.of("/image"));
        assertEquals(List.of("a=1", "b=1", "d=1"), table.records());
    }

    @Test
    void shouldSplitBatchThatOutgrowsTheLimit(@TempDir(factory = MemoryDisk.class) Path directory) throws IOException {
        // Raw Snappy, as librdkafka writes it, compresses repeated values better than the framed form.
        final byte[] value = new byte[2000];
        new SplittableRandom(1).nextBytes(value);
        final BatchBuilder plain = new BatchBuilder(1 << 18);
        for (int i = 0; i < 100; i++) {
            plain.append(i, new byte[] {(byte) Math.max(1, i)}, value);
        }
        final byte[] bytes = new byte[plain.build(7, (short) 0, 0)];
        plain.buffer().getBytes(0, bytes);
        final byte[] packed = org.xerial.snappy.Snappy.compress(Arrays.copyOfRange(bytes, 61, bytes.length));
        final int size = 61 + packed.length;
        final ByteBuffer batch = ByteBuffer.allocate(size).put(bytes, 0, 61).put(packed);
        batch.putInt(BatchDescriptor.LENGTH, size - 12).putShort(BatchDescriptor.ATTRIBUTES, (short) 2);
        batch.putInt(BatchDescriptor.CRC, new BatchChecksum().sum(Buffers.wrap(batch), 21, size - 21));
        try (Log log = Log.openSingleWriter(
                directory.resolve("source"),
                table.config.segmentBytes(1 << 20).batchBytesMax(size).build())) {
            log.replica().append(Buffers.wrap(batch), 0, size, 0);
            log.backup(directory.resolve("backup"));
            log.compact();
            // The last part has all its records, but not the checksum that the backup knows.
            assertEquals(
                    log.sizeBytes(), log.backup(directory.resolve("backup")).sizeBytes());
            assertTrue(log.sizeBytes() > size);
            log.forEachBatch(
                    0, 100, part -> assertTrue(part.sizeInBytes() <= size && part.baseSequence() == part.baseOffset()));
            final List<LogRecord> records = log.read(0, 100);
            assertEquals(99, records.size());
            for (final LogRecord record : records) {
                assertEquals(record.offset(), record.key().orElseThrow()[0]);
                assertEquals(record.offset(), record.timestampMs());
                assertTrue(Arrays.equals(value, record.value()));
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldNotDisturbReadersOrLeases(@TempDir(factory = MemoryDisk.class) Path directory) {
        table.storeConfig.mappingsMax(2);
        final Log log = table.open(new SystemFileSystem(), directory);
        final AtomicLong unique = new AtomicLong();
        final AtomicBoolean isDone = new AtomicBoolean();
        try (table;
                LogSlice lease = new LogSlice()) {
            table.append("a=leased");
            assertTrue(log.read(0, 1, 1, lease));
            final CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
                while (!isDone.get()) {
                    final long least = unique.get();
                    assertTrue(log.read(0, 1000).stream()
                                    .filter(record -> record.key().orElseThrow()[0] == 'u')
                                    .count()
                            >= least);
                }
            });
            try {
                for (int i = 0; i < 100; i++) {
                    table.append("u" + i + "=1", "a" + i % 30 + "=1", "a=1");
                    unique.incrementAndGet();
                    log.compact();
                }
            } finally {
                isDone.set(true);
                reader.join();
            }
            table.check();
            assertEquals(List.of("0@0=leased"), TestBatches.records(lease));
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepEveryKeyDespiteHashCollisions(@TempDir(factory = MemoryDisk.class) Path directory) {
        // About ten pairs of this many keys share a 32-bit hash.
        final int keys = 300_000;
        final BatchBuilder batch = new BatchBuilder(1 << 20);
        try (Log log = Log.openSingleWriter(
                directory,
                table.config.segmentBytes(4 << 20).batchBytesMax(1 << 20).build())) {
            for (int i = 1; i <= keys + 30_000; i++) {
                batch.append(0, ("k" + i % keys).getBytes(UTF_8), new byte[1]);
                if (i % 22_000 == 0) {
                    log.append(batch);
                    batch.reset();
                }
            }
            log.compact();
            final AtomicLong count = new AtomicLong();
            log.forEachBatch(0, Long.MAX_VALUE, each -> count.addAndGet(each.recordCount()));
            assertEquals(keys, count.get());
        }
    }
}
