package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.agrona.MutableDirectBuffer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.storage.internals.log.LogStartOffsetIncrementReason;
import org.apache.kafka.storage.internals.log.OffsetIndex;
import org.apache.kafka.storage.internals.log.TimeIndex;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Round-trips directories with all kinds of batches through Kafka's log, with both indexes and epochs. */
class KafkaDirectoryTest {
    private static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(150_000)
            .batchBytesMax(100_000)
            .indexIntervalBytes(4096)
            .build();
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(50_000)
            .batchBytesMax(40_000)
            .indexIntervalBytes(512)
            .build();
    private static final int ROUNDS = 60;
    private static final int TURNS = 24;

    @TempDir
    Path directory;

    private final KafkaLogs kafka = new KafkaLogs();

    @AfterEach
    void stopKafka() {
        kafka.close();
    }

    private static void appendAll(Log log, int epoch) {
        for (final MutableDirectBuffer batch : AllKinds.ours(ROUNDS)) {
            log.replica().append(batch, 0, batch.capacity(), epoch);
        }
    }

    private static List<String> described(Log log, long... times) {
        final List<String> lines = KafkaLogs.lines(log);
        lines.add(0, "from " + log.logStartOffset() + " to " + log.logEndOffset());
        if (lines.size() > 1) {
            lines.addAll(KafkaLogs.epochEnds(
                    log, epochOf(lines.get(1)), log.replica().latestEpoch()));
        }
        lines.addAll(KafkaLogs.foundByTime(log, times));
        return lines;
    }

    private static List<String> described(UnifiedLog log, long... times) throws IOException {
        final List<String> lines = KafkaLogs.lines(log);
        lines.add(0, "from " + log.logStartOffset() + " to " + log.logEndOffset());
        if (lines.size() > 1) {
            lines.addAll(KafkaLogs.epochEnds(
                    log, epochOf(lines.get(1)), log.latestEpoch().orElseThrow()));
        }
        lines.addAll(KafkaLogs.foundByTime(log, times));
        return lines;
    }

    private static int epochOf(String line) {
        return Integer.parseInt(line.replaceAll(".* epoch=(\\d+) .*", "$1"));
    }

    private static long timeOf(String line) {
        return Long.parseLong(line.replaceAll(".* time=(\\d+).*", "$1"));
    }

    /** A new data directory with the parts of an old one that Kafka knows: the log and its start offset. */
    private static Path moved(Path data, Path to) throws IOException {
        KafkaLogs.copyFiles(data.resolve("log-0"), to.resolve("log-0"));
        if (Files.exists(data.resolve(KafkaLogs.LOG_STARTS))) {
            Files.copy(data.resolve(KafkaLogs.LOG_STARTS), to.resolve(KafkaLogs.LOG_STARTS));
        }
        return to;
    }

    private static List<Path> files(Path partition, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(partition)) {
            return files.filter(f -> f.toString().endsWith(suffix)).sorted().toList();
        }
    }

    // Covers all codecs, headers, transactions, three epochs, and truncation and deletion within segments and batches.
    // Kafka opens the directory as clean and finds the same records, epoch ends and offsets by time.
    @ParameterizedTest
    @ValueSource(longs = {0, 411, 1234})
    @Tag("slow")
    void shouldLetKafkaReadEveryKindOfBatch(long logStart) throws Exception {
        final long[] times = LongStream.range(0, 300)
                .map(i -> 1_700_000_000_000L + i * 9_000L)
                .toArray();
        final List<String> expected;
        try (Log log = Log.openSingleWriter(directory, SMALL)) {
            appendAll(log, 0);
            log.truncateTo(600);
            appendAll(log, 1);
            log.truncateTo(1300);
            log.maintain();
            log.deleteRecordsBefore(logStart);
            appendAll(log, 4);
            expected = described(log, times);
        }
        final Path ours = directory.resolve("log-0");
        assertTrue(files(ours, ".log").size() > 2);
        assertEquals(logStart < 600, Files.exists(ours.resolve("00000000000000000000.log")));
        final UnifiedLog log = kafka.openNoted(moved(directory, directory.resolve("copy")));
        try {
            assertEquals(expected, described(log, times));
        } finally {
            log.close();
        }
    }

    // Kafka rebuilds missing indexes over our batches; they match ours byte for byte.
    @Test
    void shouldWriteTheIndexesThatKafkaBuilds() throws Exception {
        try (Log log = Log.openSingleWriter(directory, CONFIG)) {
            for (int i = 0; i < 6; i++) {
                appendAll(log, i);
            }
        }
        final Path ours = directory.resolve("log-0");
        final Path copy = directory.resolve("copy").resolve("log-0");
        KafkaLogs.copyFiles(ours, copy);
        for (final String suffix : List.of(".index", ".timeindex")) {
            for (final Path file : files(copy, suffix)) {
                Files.delete(file);
            }
        }
        kafka.open(copy, false).close();
        assertTrue(files(ours, ".log").size() > 1);
        for (final String suffix : List.of(".index", ".timeindex")) {
            final List<Path> expected = files(copy, suffix);
            final List<Path> actual = files(ours, suffix);
            assertEquals(expected.size(), actual.size());
            for (int i = 0; i < actual.size(); i++) {
                final byte[] bytes = Files.readAllBytes(actual.get(i));
                final byte[] theirs = Files.readAllBytes(expected.get(i));
                // The index of Kafka's active segment is preallocated.
                final int length = i == actual.size() - 1 ? bytes.length : theirs.length;
                assertArrayEquals(
                        Arrays.copyOf(theirs, length), bytes, actual.get(i).toString());
            }
        }
        for (final Path file : files(ours, ".timeindex")) {
            final long base = Long.parseLong(file.getFileName().toString().substring(0, 20));
            try (TimeIndex times = new TimeIndex(file.toFile(), base, 1 << 20, false);
                    OffsetIndex offsets = new OffsetIndex(
                            Path.of(file.toString().replace(".timeindex", ".index"))
                                    .toFile(),
                            base,
                            1 << 20,
                            false)) {
                times.sanityCheck();
                offsets.sanityCheck();
            }
        }
    }

    // Logs from Kafka, with create time and append time: reading records, offsets by time, and appending.
    @Test
    @Tag("slow")
    void shouldReadEveryKindOfBatchThatKafkaWrote() throws Exception {
        for (final String type : List.of("CreateTime", "LogAppendTime")) {
            final Path store = directory.resolve(type);
            final Path partition = store.resolve("log-0");
            Files.createDirectories(partition);
            final UnifiedLog theirs = kafka.open(partition, true, "message.timestamp.type", type);
            final List<String> expected;
            final long[] times;
            final List<String> byTime;
            try {
                for (int epoch = 0; epoch < 3; epoch++) {
                    for (final MemoryRecords batch : AllKinds.kafkas(ROUNDS, epoch * ROUNDS)) {
                        KafkaLogs.append(theirs, batch, epoch);
                    }
                }
                expected = KafkaLogs.lines(theirs);
                times = IntStream.iterate(0, i -> i < expected.size(), i -> i + 41)
                        .mapToLong(i -> timeOf(expected.get(i)) + i % 3 - 1)
                        .toArray();
                byTime = KafkaLogs.foundByTime(theirs, times);
            } finally {
                kafka.close(theirs);
            }
            Files.writeString(partition.resolve("partition.metadata"), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
            try (Log log = Log.openSingleWriter(store, CONFIG)) {
                assertEquals(expected, KafkaLogs.lines(log));
                assertEquals(2, log.replica().latestEpoch());
                assertEquals(byTime, KafkaLogs.foundByTime(log, times), type);
                appendAll(log, 3);
            }
            try (Log log = Log.openSingleWriter(store, CONFIG)) {
                assertFalse(log.recoveryReport().scanned());
                assertEquals(expected.size() + 17L * ROUNDS, log.logEndOffset());
            }
            final UnifiedLog again = kafka.open(partition, true, "message.timestamp.type", type);
            try {
                assertEquals(expected, KafkaLogs.lines(again).subList(0, expected.size()));
                assertEquals(expected.size() + 17L * ROUNDS, again.logEndOffset());
            } finally {
                again.close();
            }
        }
    }

    // Tidemark and Kafka take turns to truncate, append and delete at random offsets of one log. Each reads what the
    // other wrote.
    @Test
    @Tag("slow")
    void shouldHandATruncatedAndRetainedLogToKafkaAndBack() throws Exception {
        final long seed = Long.getLong("tidemark.seed", 17);
        System.err.println("seed=" + seed + "; replay: -Dtest=KafkaDirectoryTest -Dtidemark.seed=" + seed);
        final Random random = new Random(seed);
        Path data = directory.resolve("turn-0");
        List<String> left = List.of("from 0 to 0");
        int deleted = 0;
        for (int turn = 0; turn < TURNS; turn++) {
            final String what = "seed=" + seed + ", turn=" + turn;
            if (turn % 2 == 0) {
                try (Log log = Log.openSingleWriter(data, SMALL)) {
                    assertEquals(left, described(log), what);
                    change(log, turn, random);
                    left = described(log);
                }
            } else {
                final UnifiedLog log = kafka.openNoted(data, "retention.ms", "-1");
                try {
                    assertEquals(left, described(log), what);
                    change(log, turn, random);
                    left = described(log);
                    KafkaLogs.noteLogStart(data, log.logStartOffset());
                } finally {
                    kafka.close(log);
                }
            }
            deleted += files(data.resolve("log-0"), ".log").get(0).endsWith("00000000000000000000.log") ? 0 : 1;
            data = moved(data, directory.resolve("turn-" + (turn + 1)));
        }
        assertTrue(deleted > TURNS / 2, "turns without the first segment: " + deleted);
    }

    private static long between(long from, long to, Random random) {
        // The ends are what goes wrong first.
        return switch (random.nextInt(8)) {
            case 0 -> from;
            case 1 -> to;
            default -> from + random.nextLong(to - from + 1);
        };
    }

    private static void change(Log log, int epoch, Random random) {
        log.truncateTo(between(log.logStartOffset(), log.logEndOffset(), random));
        for (final MutableDirectBuffer batch : AllKinds.ours(1 + random.nextInt(ROUNDS))) {
            log.replica().append(batch, 0, batch.capacity(), epoch);
        }
        log.maintain();
        log.deleteRecordsBefore(between(log.logStartOffset(), log.logEndOffset(), random));
    }

    private static void change(UnifiedLog log, int epoch, Random random) throws IOException {
        log.truncateTo(between(log.logStartOffset(), log.logEndOffset(), random));
        for (final MemoryRecords batch : AllKinds.kafkas(1 + random.nextInt(ROUNDS), 0)) {
            // Of the producer's batches Kafka wants to have seen the ones before.
            if (!batch.batchIterator().next().hasProducerId()) {
                log.appendAsLeader(batch, epoch);
            }
            if (random.nextInt(60) == 0) {
                log.roll();
            }
        }
        log.updateHighWatermark(log.logEndOffset());
        log.maybeIncrementLogStartOffset(
                between(log.logStartOffset(), log.logEndOffset(), random),
                LogStartOffsetIncrementReason.ClientRecordDeletion);
        log.deleteOldSegments();
    }
}
