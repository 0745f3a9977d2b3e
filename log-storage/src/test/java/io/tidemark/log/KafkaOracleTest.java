package io.tidemark.log;

import static io.tidemark.log.TestBatches.append;
import static io.tidemark.log.TestBatches.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.EpochEnd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.FileLogInputStream;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Uses Kafka's classes as an independent oracle: each side reads the other's directories. */
@Tag("slow")
class KafkaOracleTest {
    private static final LogConfig ONE_MEBIBYTE = Unflushed.builder()
            .segmentBytes(1 << 20)
            .indexIntervalBytes(4096)
            .batchBytesMax(1 << 20)
            .build();

    @TempDir
    Path directory;

    private final KafkaLogs kafka = new KafkaLogs();

    @AfterEach
    void stopKafka() {
        kafka.close();
    }

    // Kafka's file reader and its full log agree with Tidemark on a closed log with several segments and epochs.
    @Test
    void shouldLetKafkaReadAClosedDirectory() throws Exception {
        final List<String> expected;
        try (Log log = Log.openSingleWriter(directory, ONE_MEBIBYTE)) {
            for (int i = 0; i < 30_000; i++) {
                append(log, i / 10_000, "value-" + i, "v".repeat(i % 50));
            }
            log.maintain();
            expected = records(log, 0);
        }
        assertKafkaReads(expected);
    }

    // After truncations into closed and active segments, with appends in between and a lease outstanding meanwhile.
    @Test
    void shouldLetKafkaReadADirectoryAfterTruncations() throws Exception {
        final List<String> expected;
        final LogSlice lease = new LogSlice();
        try (Log log = Log.openSingleWriter(directory, ONE_MEBIBYTE)) {
            fill(log, 0, 20_000);
            log.read(19_990, 1000, Long.MAX_VALUE, lease);
            log.truncateTo(19_995);
            fill(log, 1, 5_000);
            log.truncateTo(9_000);
            fill(log, 2, 10);
            log.truncateTo(9_005);
            lease.close();
            log.maintain();
            fill(log, 3, 15_000);
            expected = records(log, 0);
            assertEquals(24_005, expected.size());
        }
        assertKafkaReads(expected);
    }

    // A log that was emptied and begins elsewhere.
    @Test
    void shouldLetKafkaReadADirectoryThatStartsAtAnotherOffset() throws Exception {
        final List<String> expected;
        try (Log log = Log.openSingleWriter(directory, ONE_MEBIBYTE)) {
            fill(log, 0, 100);
            log.truncateFullyAndStartAt(5_000_000_000L);
            fill(log, 1, 100);
            expected = records(log, 5_000_000_000L);
        }
        assertKafkaReads(expected);
    }

    // Record lengths, timestamp deltas and offset deltas on both sides of the limits of one-byte and two-byte varints.
    @Test
    void shouldEncodeRecordsLikeKafka() {
        final long[] timestampDeltas = {0, 63, 64, 8191, 8192, -1, 1L << 40};
        final BatchBuilder builder = new BatchBuilder(2 << 20);
        final List<SimpleRecord> records = new ArrayList<>();
        for (int i = 0; i < 8200; i++) {
            final long timestamp = 1000 + timestampDeltas[i % timestampDeltas.length];
            final byte[] value = i % 100 == 99 ? null : new byte[i < 140 ? 8175 + i / 7 : i % 71];
            builder.append(timestamp, null, value);
            records.add(new SimpleRecord(timestamp, value));
        }
        final byte[] encoded = new byte[builder.build(-1, (short) -1, -1)];
        builder.buffer().getBytes(0, encoded);
        assertEquals(
                MemoryRecords.withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new))
                        .buffer(),
                ByteBuffer.wrap(encoded));
    }

    private static void fill(Log log, int epoch, int count) {
        for (int i = 0; i < count; i++) {
            append(log, epoch, "filling-" + epoch + "-" + i + "-" + "x".repeat(40));
        }
    }

    private void assertKafkaReads(List<String> expected) throws Exception {
        final Path partition = directory.resolve("log-0");
        assertEquals(expected, readLightly(partition));
        final Path copy = directory.resolve("copy").resolve("log-0");
        KafkaLogs.copyFiles(partition, copy);
        final UnifiedLog log = kafka.open(copy, true);
        try {
            final List<String> lines = new ArrayList<>();
            long next = log.logStartOffset();
            while (next < log.logEndOffset()) {
                for (final var batch : log.read(next, 1 << 20, FetchIsolation.LOG_END, true)
                        .records
                        .batches()) {
                    for (final Record record : batch) {
                        if (record.offset() >= next) {
                            lines.add(line(record, batch.partitionLeaderEpoch()));
                        }
                    }
                    next = batch.nextOffset();
                }
            }
            assertEquals(expected, lines);
            final int lastEpoch =
                    Integer.parseInt(expected.get(expected.size() - 1).replaceAll(".*@(\\d+)=.*", "$1"));
            assertEquals(Optional.of(lastEpoch), log.latestEpoch());
        } finally {
            log.close();
        }
    }

    private static List<String> readLightly(Path partition) throws IOException {
        final List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.list(partition)) {
            for (final Path file :
                    files.filter(f -> f.toString().endsWith(".log")).sorted().toList()) {
                try (FileRecords open = FileRecords.open(file.toFile(), false)) {
                    long bytes = 0;
                    for (final FileLogInputStream.FileChannelRecordBatch batch : open.batches()) {
                        batch.ensureValid();
                        bytes += batch.sizeInBytes();
                        for (final Record record : batch) {
                            lines.add(line(record, batch.partitionLeaderEpoch()));
                        }
                    }
                    assertEquals(Files.size(file), bytes, file.toString());
                }
            }
        }
        return lines;
    }

    private static String line(Record record, int epoch) {
        final ByteBuffer value = record.value();
        return record.offset() + "@" + epoch + "=" + StandardCharsets.UTF_8.decode(value);
    }

    // Tidemark reads a directory that Kafka wrote and closed.
    @Test
    void shouldReadADirectoryThatKafkaWrote() throws Exception {
        final Path partition = directory.resolve("log-0");
        Files.createDirectories(partition);
        final List<String> expected = new ArrayList<>();
        final UnifiedLog theirs = kafka.open(partition, true);
        final byte[] key = "key".getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < 20_000; i++) {
            final String first = "first-" + i + "-" + "y".repeat(30);
            theirs.appendAsLeader(
                    MemoryRecords.withRecords(
                            Compression.NONE,
                            new SimpleRecord(i, key, first.getBytes(StandardCharsets.UTF_8)),
                            new SimpleRecord(i + 1L, null, "second".getBytes(StandardCharsets.UTF_8))),
                    i / 7_000);
            expected.add(2L * i + "@" + i / 7_000 + "=" + first);
            expected.add(2L * i + 1 + "@" + i / 7_000 + "=second");
        }
        kafka.close(theirs);
        Files.writeString(partition.resolve("partition.metadata"), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
        try (Log log = Log.openSingleWriter(directory, ONE_MEBIBYTE)) {
            assertEquals(expected, records(log, 0));
            assertEquals(new EpochEnd(1, 28_000), log.replica().endOffsetForEpoch(1));
            append(log, 5, "ours");
            expected.add("40000@5=ours");
        }
        try (Log log = Log.openSingleWriter(directory, ONE_MEBIBYTE)) {
            assertFalse(log.recoveryReport().scanned());
            assertEquals(expected, records(log, 0));
        }
        assertKafkaReads(expected);
    }

    private static byte @Nullable [] part(int number) {
        return number == 0 ? null : "text".repeat((number - 1) * 100).getBytes(StandardCharsets.UTF_8);
    }

    // Whatever a record may lack, in a batch of each codec: key, value, the value of a header, or all bytes of them.
    @ParameterizedTest
    @EnumSource
    void shouldExchangeRecordsThatLackSomething(io.tidemark.log.Compression codec) throws Exception {
        final BatchBuilder builder = new BatchBuilder(40_000).compression(codec);
        final List<SimpleRecord> records = new ArrayList<>();
        for (int i = 0; i < 27; i++) {
            final byte[] key = part(i / 9);
            final byte[] value = part(i / 3 % 3);
            final byte[] header = part(i % 3);
            builder.append(i, key, value, new RecordHeaders().add("a", header).add("", part(2)));
            records.add(new SimpleRecord(
                    i, key, value, new Header[] {new RecordHeader("a", header), new RecordHeader("", part(2))}));
        }
        final List<String> expected;
        try (Log log = Log.openSingleWriter(directory.resolve("ours"), ONE_MEBIBYTE)) {
            log.replica().append(builder.buffer(), 0, builder.build(-1, (short) -1, -1), 0);
            expected = KafkaLogs.lines(log);
        }
        assertEquals(27, expected.size());
        assertTrue(expected.get(0).contains("codec=" + codec.label() + " "), expected.get(0));
        assertTrue(expected.get(0).contains("key=null value=null header=a:null"), expected.get(0));
        final UnifiedLog reader = kafka.open(directory.resolve("ours").resolve("log-0"), true);
        assertEquals(expected, KafkaLogs.lines(reader));
        reader.close();

        final Path partition = directory.resolve("theirs").resolve("log-0");
        Files.createDirectories(partition);
        final UnifiedLog writer = kafka.open(partition, true);
        writer.appendAsLeader(
                MemoryRecords.withRecords(CompressionTest.kafkaCodec(codec), records.toArray(new SimpleRecord[0])), 0);
        kafka.close(writer);
        Files.writeString(partition.resolve("partition.metadata"), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
        try (Log log = Log.openSingleWriter(directory.resolve("theirs"), ONE_MEBIBYTE)) {
            assertEquals(expected, KafkaLogs.lines(log));
        }
    }
}
