package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.replica.BrokerLife;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every version must read these stored directories: single logs written by Tidemark and by Kafka, and a whole data
 * directory. The expected contents of the single logs come from Kafka's reader. After a deliberate format change, add
 * directories under new names: {@code -Dtest=GoldenDirectoryTest -Dtidemark.golden=write} writes the missing ones.
 */
@Tag("windows")
class GoldenDirectoryTest {
    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden");
    private static final boolean WRITING = "write".equals(System.getProperty("tidemark.golden"));
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(2500)
            .batchBytesMax(2000)
            .indexIntervalBytes(300)
            .build();
    private static final int ROUNDS = 3;
    private static final int EPOCH_MAX = 3;
    private static final long[] TIMES =
            LongStream.range(0, 20).map(i -> 1_699_999_980_000L + i * 4_500).toArray();
    private static final String WHOLE = "tidemark-1-whole";
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    Path directory;

    private static List<String> described(Log log) {
        final List<String> lines = KafkaLogs.lines(log);
        lines.addAll(KafkaLogs.epochEnds(log, 0, EPOCH_MAX));
        lines.addAll(KafkaLogs.foundByTime(log, TIMES));
        return lines;
    }

    /** The same as Kafka sees it, in a copy of the log directory whose indexes it rebuilds. */
    private List<String> describedByKafka(Path partition) throws Exception {
        final Path copy = Files.createTempDirectory(directory, "kafka").resolve("log-0");
        KafkaLogs.copyFiles(partition, copy);
        try (KafkaLogs kafka = new KafkaLogs()) {
            final UnifiedLog log = kafka.open(copy, false);
            try {
                final List<String> lines = KafkaLogs.lines(log);
                lines.addAll(KafkaLogs.epochEnds(log, 0, EPOCH_MAX));
                lines.addAll(KafkaLogs.foundByTime(log, TIMES));
                return lines;
            } finally {
                log.close();
            }
        }
    }

    private static void writeOurs(Path store, Compression... codecs) {
        try (Log log = Log.openSingleWriter(store, SMALL)) {
            int number = 0;
            for (final MutableDirectBuffer batch : AllKinds.ours(ROUNDS, codecs)) {
                log.replica().append(batch, 0, batch.capacity(), number++ / 8);
            }
        }
    }

    private void writeKafkas(Path store) throws Exception {
        final Path partition = store.resolve("log-0");
        Files.createDirectories(partition);
        try (KafkaLogs kafka = new KafkaLogs()) {
            final UnifiedLog log = kafka.open(partition, true, "index.interval.bytes", "300");
            int number = 0;
            for (final MemoryRecords batch : AllKinds.kafkas(ROUNDS, 0)) {
                KafkaLogs.append(log, batch, number++ / 8);
                if (number == 10) {
                    log.roll();
                }
            }
            kafka.close(log);
        }
        Files.writeString(partition.resolve("partition.metadata"), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
    }

    private void keep(Path store, String name) throws Exception {
        final Path target = GOLDEN.resolve(name);
        KafkaLogs.copyFiles(store.resolve("log-0"), target);
        Files.write(target.resolve("expected.txt"), describedByKafka(target));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tidemark-1", "tidemark-1-plain", "kafka-4.4.0"})
    void shouldReadWhatWasWrittenOnce(String name) throws Exception {
        if (WRITING && !Files.exists(GOLDEN.resolve(name))) {
            final Path store = directory.resolve("new");
            if (name.startsWith("kafka")) {
                writeKafkas(store);
            } else if (name.endsWith("plain")) {
                writeOurs(store, Compression.NONE, Compression.NONE, Compression.NONE);
            } else {
                writeOurs(store, Compression.values());
            }
            keep(store, name);
        }
        final List<String> expected = Files.readAllLines(GOLDEN.resolve(name).resolve("expected.txt"));
        final Path store = directory.resolve("copy");
        KafkaLogs.copyFiles(GOLDEN.resolve(name), store.resolve("log-0"));
        // Without the store's files, the first open runs recovery and the second is clean.
        for (int i = 0; i < 2; i++) {
            try (Log log = Log.openSingleWriter(store, SMALL)) {
                assertEquals(expected, described(log));
            }
        }
        assertEquals(expected, describedByKafka(GOLDEN.resolve(name)));
    }

    /** All files in a broker's data directory after a clean shutdown, with idempotent producers and deleted records. */
    private static void writeWhole(Path data) {
        // With its ids, which are the same each time.
        final FaultyFileSystem disk = new FaultyFileSystem(1);
        try (LogStore store = LogStore.open(
                data, LogStoreConfig.defaults(), disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            store.replicas().life().bind("cluster-a", 3);
            store.replicas().life().beginIncarnation(4);
            store.replicas().life().recordControllerEpoch(6);
            final Log log = store.openLog(ORDERS, new UUID(11, 12), SMALL);
            final ProducerTable producers = new ProducerTable();
            final BatchBuilder builder = new BatchBuilder(1000);
            int number = 0;
            for (final MutableDirectBuffer batch : AllKinds.ours(ROUNDS, Compression.NONE, Compression.NONE)) {
                producers.append(log, batch, number / 4);
                builder.reset();
                builder.append(1_700_000_000_000L + number, null, new byte[] {1});
                builder.append(1_700_000_000_001L + number, null, new byte[] {2});
                // This producer's sequence restarts partway.
                final int sequence = (Integer.MAX_VALUE - 9 + 2 * number) & Integer.MAX_VALUE;
                final byte[] bytes = new byte[builder.build(5, (short) 1, sequence)];
                builder.buffer().getBytes(0, bytes);
                producers.append(log, Buffers.wrap(bytes), number++ / 4);
                store.maintain();
            }
            log.deleteRecordsBefore(7);
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, log.logEndOffset() - 2));
            producers.leave(log, log.logEndOffset());
        }
    }

    private static List<String> describedWhole(Path data) {
        final List<String> lines = new ArrayList<>();
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            final BrokerLife life = store.replicas().life();
            lines.add("clean " + store.wasCleanlyStopped() + ", " + life.identity());
            lines.add("incarnation " + life.previousIncarnation() + ", intact since " + life.intactSince()
                    + ", stored since " + life.storedSince() + ", controller epoch " + life.highestControllerEpoch());
            for (final TopicPartition partition : store.existing()) {
                final UUID topic = store.topicIdOf(partition).orElseThrow();
                final Log log = store.openLog(partition, topic, SMALL);
                lines.add(log + " of " + topic + ", high watermark "
                        + store.replicas().checkpointedHighWatermark(partition) + ", forced to " + log.flushedOffset()
                        + ", " + log.recoveryReport());
                final ProducerTable producers = new ProducerTable();
                lines.add("producers read from " + log.replica().producers().replay(producers));
                lines.addAll(producers.lines());
                lines.addAll(described(log));
            }
        }
        return lines;
    }

    // The store's files: identity, incarnations, clean shutdown marker, checkpoints, log starts and producers.
    @Test
    void shouldOpenAWholeDataDirectoryThatWasWrittenOnce() throws IOException {
        final Path golden = GOLDEN.resolve(WHOLE);
        if (WRITING && !Files.exists(golden)) {
            writeWhole(golden);
            Directories.copy(golden, directory.resolve("new"));
            Files.write(golden.resolve("expected.txt"), describedWhole(directory.resolve("new")));
        }
        final Path copy = directory.resolve("copy");
        Directories.copy(golden, copy);
        for (int i = 0; i < 2; i++) {
            assertEquals(Files.readAllLines(golden.resolve("expected.txt")), describedWhole(copy));
        }
    }

    // Newly written files equal the golden files byte for byte, except where a library compresses them.
    @Test
    void shouldStillWriteTheSameBytes() throws IOException {
        writeOurs(directory.resolve("plain"), Compression.NONE, Compression.NONE, Compression.NONE);
        assertSameBytes(
                GOLDEN.resolve("tidemark-1-plain"), directory.resolve("plain").resolve("log-0"));
        writeWhole(directory.resolve("whole"));
        assertSameBytes(
                GOLDEN.resolve(WHOLE).resolve("orders-0"),
                directory.resolve("whole").resolve("orders-0"));
    }

    private static void assertSameBytes(Path golden, Path written) throws IOException {
        int compared = 0;
        try (Stream<Path> files = Files.list(written)) {
            for (final Path file : files.sorted().toList()) {
                final String name = file.getFileName().toString();
                if (name.startsWith("0") || name.startsWith("leader-epoch")) {
                    assertArrayEquals(Files.readAllBytes(golden.resolve(name)), Files.readAllBytes(file), name);
                    compared++;
                }
            }
        }
        assertFalse(compared < 9, "compared " + compared);
    }
}
