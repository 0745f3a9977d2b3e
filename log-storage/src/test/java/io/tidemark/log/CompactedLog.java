package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.replica.shared.EpochEnd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** A store with one compacted log, a manual clock, and a model of what was appended. */
final class CompactedLog implements AutoCloseable {
    static final TopicPartition PARTITION = new TopicPartition("table", 0);
    static final Path DATA = Path.of("/data");

    final TestTime time = new TestTime();
    final AtomicLong highWatermark = new AtomicLong(Long.MAX_VALUE);
    /** By offset: "key=value", or only the key for a tombstone. */
    final List<String> appended = new ArrayList<>();

    final BatchBuilder builder = new BatchBuilder(4096);
    final LogConfig.Builder config = Unflushed.builder()
            .cleanupPolicy(CleanupPolicy.COMPACT)
            .segmentBytes(1024)
            .batchBytesMax(1024)
            .indexIntervalBytes(100);
    final LogStoreConfig.Builder storeConfig = LogStoreConfig.builder()
            .retentionInterval(Duration.ZERO)
            .scrubInterval(Duration.ZERO)
            .reserveBytes(0);
    LogStore store;
    Log log;
    int epoch;

    static FileSystem memory() {
        return new MemoryFileSystem(1 << 13);
    }

    Log open(FileSystem fileSystem, Path directory) {
        store = LogStore.open(directory, storeConfig.build(), fileSystem, time.epochClock(), time.nanoClock());
        log = store.openLog(PARTITION, new UUID(1, 2), config.build(), highWatermark::get);
        return log;
    }

    void append(String... records) {
        appendAs(-1, -1, records);
    }

    /** Appends one batch. A record's timestamp and header are derived from its offset. */
    void appendAs(long producerId, int sequence, String... records) {
        builder.reset();
        for (final String record : records) {
            final String[] parts = record.split("=", 2);
            builder.append(
                    appended.size(),
                    parts[0].getBytes(UTF_8),
                    parts.length == 1 ? null : parts[1].getBytes(UTF_8),
                    new RecordHeaders().add("h" + appended.size(), null));
            appended.add(record);
        }
        log.replica().append(builder.buffer(), 0, builder.build(producerId, (short) 0, sequence), epoch);
    }

    void appendRandom(SplittableRandom random, int batches, int keys) {
        for (int i = 0; i < batches; i++) {
            final String[] records = new String[1 + random.nextInt(6)];
            Arrays.setAll(
                    records,
                    n -> "customer-" + random.nextInt(keys)
                            + (random.nextInt(5) == 0 ? "" : "=" + "v".repeat(random.nextInt(40))));
            epoch += random.nextInt(10) == 0 ? 1 : 0;
            append(records);
        }
    }

    void maintain() {
        for (int cycles = 0; store.maintain() > 0; cycles++) {
            assertTrue(cycles < 100_000, "maintenance does not become idle");
        }
    }

    /** Reads the log, and checks each record against the one appended at its offset. */
    List<String> records() {
        final List<String> records = new ArrayList<>();
        for (final LogRecord record : log.read(log.logStartOffset(), Integer.MAX_VALUE)) {
            final String text = new String(record.key().orElseThrow(), UTF_8)
                    + (record.hasValue() ? "=" + new String(record.value(), UTF_8) : "");
            assertEquals(appended.get((int) record.offset()), text);
            assertEquals(record.offset(), record.timestampMs());
            assertEquals("h" + record.offset(), record.headers().get(0).key());
            records.add(text);
        }
        return records;
    }

    /** The values that a reader of the uncompacted log would end with. */
    Map<String, String> expected() {
        return tableOf(appended.subList((int) log.logStartOffset(), appended.size()));
    }

    /** Checks that no value is lost or revived, and that keys are unique below the cleaned offset. */
    void check() {
        assertEquals(appended.size(), log.logEndOffset());
        assertEquals(expected(), tableOf(records()));
        final List<String> keys = log.read(log.logStartOffset(), Integer.MAX_VALUE).stream()
                .filter(record -> record.offset() < log.cleanedOffset())
                .map(record -> new String(record.key().orElseThrow(), UTF_8))
                .toList();
        assertEquals(Set.copyOf(keys).size(), keys.size());
    }

    static Map<String, String> tableOf(List<String> records) {
        final Map<String, String> table = new TreeMap<>();
        for (final String record : records) {
            final String[] parts = record.split("=", 2);
            table.compute(parts[0], (key, old) -> parts.length == 1 ? null : parts[1]);
        }
        return table;
    }

    List<EpochEnd> epochEnds() {
        return IntStream.rangeClosed(0, epoch)
                .mapToObj(log.replica()::endOffsetForEpoch)
                .toList();
    }

    @Override
    public void close() {
        store.close();
    }
}
