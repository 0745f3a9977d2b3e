package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.replica.LogProducers;
import io.tidemark.log.replica.shared.ProducerHandler;
import io.tidemark.log.write.SnapshotFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** The producer state after a restart matches the log, regardless of the snapshot files. */
@Tag("windows")
class ProducerSnapshotTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(1, 2);
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(1200)
            .batchBytesMax(1000)
            .indexIntervalBytes(200)
            .build();
    private static final long WRAP = 1L << 31;

    @TempDir
    Path directory;

    private final TestTime time = new TestTime();
    private LogStore store;
    private Log log;
    /** As a broker keeps it: the last five batches of each producer, a line each. */
    private Map<Long, List<String>> table = new TreeMap<>();

    private final Map<Long, Long> sequences = new HashMap<>();
    private long readFrom;

    @BeforeEach
    void open() {
        store = LogStore.open(
                directory, LogStoreConfig.defaults(), new FaultyFileSystem(), time.epochClock(), time.nanoClock());
        log = store.openLog(PARTITION, TOPIC, SMALL);
        table = new TreeMap<>();
        readFrom = log.replica().producers().replay(learnInto(table));
    }

    private static ProducerBatches learnInto(Map<Long, List<String>> table) {
        return (producerId, epoch, baseSequence, baseOffset, nextOffset, timestamp) -> {
            final List<String> batches = table.computeIfAbsent(producerId, key -> new ArrayList<>());
            batches.add("epoch=" + epoch + " sequence=" + baseSequence + " offsets=" + baseOffset + ".." + nextOffset
                    + " time=" + timestamp);
            if (batches.size() > 5) {
                batches.remove(0);
            }
        };
    }

    /** Returns the state derived from all batches, without snapshots. */
    private Map<Long, List<String>> model() {
        final Map<Long, List<String>> all = new TreeMap<>();
        final ProducerHandler handler = learnInto(all);
        log.forEachBatch(log.logStartOffset(), Long.MAX_VALUE, batch -> learn(batch, handler));
        return all;
    }

    private static void learn(RecordBatch batch, ProducerHandler handler) {
        handler.onBatch(
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.baseOffset(),
                batch.nextOffset(),
                batch.maxTimestamp());
    }

    /** Appends like a broker, scheduling a snapshot at each roll. */
    private void produce(long producerId, int records, int leaderEpoch) {
        final BatchBuilder builder = new BatchBuilder(900);
        for (int i = 0; i < records; i++) {
            builder.append(time.epochClock().time() + i, null, ("value " + i).getBytes(StandardCharsets.UTF_8));
        }
        final long sequence = sequences.getOrDefault(producerId, WRAP - 4);
        sequences.put(producerId, sequence + records);
        final int length = builder.build(producerId, (short) 3, (int) (sequence % WRAP));
        final byte[] bytes = new byte[length];
        builder.buffer().getBytes(0, bytes);
        final long base = log.replica().append(Buffers.wrap(bytes), 0, length, leaderEpoch);
        if (log.replica().producers().isWantedAt(base)) {
            leave(base);
        }
        log.forEachBatch(base, Long.MAX_VALUE, batch -> learn(batch, learnInto(table)));
        store.maintain();
    }

    private void leave(long offset) {
        final Map<Long, List<String>> known = table;
        log.replica()
                .producers()
                .scheduleSnapshot(
                        offset,
                        into -> known.forEach((producerId, batches) -> {
                            for (final String line : batches) {
                                final String[] parts = line.split("[a-z]+=|\\.\\.| ", -1);
                                into.onBatch(
                                        producerId,
                                        Short.parseShort(parts[1]),
                                        Integer.parseInt(parts[3]),
                                        Long.parseLong(parts[5]),
                                        Long.parseLong(parts[6]),
                                        Long.parseLong(parts[8]));
                            }
                        }));
    }

    private void close() {
        leave(log.logEndOffset());
        store.close();
    }

    private List<Path> snapshots() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve(PARTITION.toString()))) {
            return files.filter(file -> file.toString().endsWith(".snapshot"))
                    .sorted()
                    .toList();
        }
    }

    private void fill(int batches) {
        for (int i = 0; i < batches; i++) {
            produce(100 + i * 7 % 5, 1 + i % 3, 1);
        }
    }

    // Batches before the newest snapshot are not read, after a clean or an unclean shutdown.
    @Test
    void shouldReadOnlyWhatFollowsTheSnapshot() throws Exception {
        fill(60);
        assertTrue(snapshots().size() > 3, () -> Directories.describe(directory));
        final long end = log.logEndOffset();
        close();
        open();
        assertEquals(end, readFrom);
        assertEquals(model(), table);
        produce(100, 1, 1);
        store.abandon();
        open();
        assertEquals(end, readFrom);
        assertEquals(model(), table);
        Files.delete(snapshots().get(snapshots().size() - 1));
        store.abandon();
        open();
        assertTrue(readFrom > 0 && readFrom < end, () -> "readFrom=" + readFrom);
        assertEquals(model(), table);
        store.close();
    }

    // D-02, ST-13: each snapshot missing, empty, short, long, zeroed, flipped anywhere, older, or that of another
    // offset.
    @Test
    @Tag("slow")
    void shouldRebuildTheSameStateWhateverTheFilesContain() throws Exception {
        fill(40);
        close();
        final List<Path> files = snapshots();
        final Path newest = files.get(files.size() - 1);
        final byte[] good = Files.readAllBytes(newest);
        final List<byte[]> bad = new ArrayList<>();
        bad.add(new byte[0]);
        bad.add(new byte[good.length]);
        bad.add(Arrays.copyOf(good, good.length - 46));
        bad.add(Arrays.copyOf(good, good.length - 1));
        bad.add(Arrays.copyOf(good, good.length + 46));
        bad.add(Files.readAllBytes(files.get(0)));
        for (int i = 0; i < good.length; i += Boolean.getBoolean("tidemark.long") ? 3 : 13) {
            final byte[] flipped = good.clone();
            flipped[i] ^= (byte) (1 << i % 8);
            bad.add(flipped);
        }
        for (final byte[] content : bad) {
            Files.write(newest, content);
            open();
            assertTrue(readFrom < log.logEndOffset(), "a bad snapshot was believed");
            assertEquals(model(), table);
            store.abandon();
        }
        for (final Path file : files) {
            Files.delete(file);
        }
        open();
        assertEquals(0, readFrom);
        assertEquals(model(), table);
        store.close();
    }

    // A snapshot removed by a truncation reappears after the log has diverged and grown past its offset.
    @Test
    void shouldNotTrustASnapshotOfAnotherBranch() throws Exception {
        fill(20);
        final long end = log.logEndOffset();
        close();
        final List<Path> files = snapshots();
        final Path last = files.get(files.size() - 1);
        final byte[] content = Files.readAllBytes(last);
        open();
        log.truncateTo(end - 3);
        assertTrue(Files.notExists(last), "the snapshot outlived the records that it speaks of");
        table = model();
        sequences.clear();
        while (log.logEndOffset() < end) {
            produce(900, 1, 2);
        }
        store.abandon();
        Files.write(last, content);
        open();
        assertTrue(readFrom < end, () -> "readFrom=" + readFrom);
        assertEquals(model(), table);
        store.close();
    }

    // Deleting segments deletes the snapshots that can no longer be verified. Later snapshots retain the producers of
    // deleted records (KAFKA-9144).
    @Test
    void shouldKnowAProducerWhoseRecordsWereDeleted() throws Exception {
        produce(7, 2, 1);
        fill(40);
        final List<String> known = table.get(7L);
        log.deleteRecordsBefore(log.logEndOffset() - 4);
        assertTrue(snapshots().size() <= 2, () -> Directories.describe(directory));
        close();
        open();
        assertEquals(known, table.get(7L));
        assertTrue(model().get(7L) == null);
        store.close();
    }

    // The state matches the log after random appends, truncations, deletions and restarts.
    @Test
    @Tag("slow")
    void shouldAgreeWithTheLogAfterAnyHistory() throws Exception {
        final long seed = Long.getLong("tidemark.snapshot.seed", 20261217L);
        System.out.println("seed=" + seed
                + "; replay: mvn -pl log-storage test -Dtest=ProducerSnapshotTest -Dtidemark.snapshot.seed=" + seed);
        final Random random = new Random(seed);
        int epoch = 1;
        int used = 0;
        for (int i = 0; i < 600; i++) {
            final long end = log.logEndOffset();
            switch (random.nextInt(12)) {
                case 0 -> {
                    log.truncateTo(Math.max(log.logStartOffset(), end - random.nextInt(12)));
                    table = new TreeMap<>();
                    log.replica().producers().replay(learnInto(table));
                    epoch++;
                }
                case 1 -> log.deleteRecordsBefore(Math.max(log.logStartOffset(), end - 10 - random.nextInt(20)));
                case 2, 3 -> {
                    if (random.nextBoolean()) {
                        close();
                    } else {
                        store.abandon();
                    }
                    open();
                    used += readFrom > log.logStartOffset() ? 1 : 0;
                }
                default -> produce(random.nextInt(6), 1 + random.nextInt(4), epoch);
            }
            final String what = "seed=" + seed + ", step=" + i;
            model().forEach((producerId, batches) -> {
                final List<String> known = table.getOrDefault(producerId, List.of());
                assertTrue(known.size() >= batches.size(), what);
                assertEquals(batches, known.subList(known.size() - batches.size(), known.size()), what);
            });
        }
        assertTrue(used > 20, "snapshots were hardly used: " + used);
        store.close();
    }

    // Kafka restores each producer's last batch from a Tidemark snapshot. Kafka's snapshot cannot be verified, so
    // Tidemark replays the log.
    @Test
    void shouldExchangeSnapshotsWithKafka() throws Exception {
        fill(30);
        close();
        final List<Path> files = snapshots();
        final Map<Long, ProducerStateEntry> read = new HashMap<>();
        for (final ProducerStateEntry entry :
                ProducerStateManager.readSnapshot(files.get(files.size() - 1).toFile())) {
            read.put(entry.producerId(), entry);
        }
        assertEquals(table.keySet(), read.keySet());
        table.forEach((producerId, batches) -> {
            final ProducerStateEntry entry = Objects.requireNonNull(read.get(producerId));
            assertEquals(
                    batches.get(batches.size() - 1),
                    "epoch=" + entry.producerEpoch() + " sequence="
                            + entry.batchMetadata().iterator().next().firstSeq() + " offsets="
                            + entry.firstDataOffset() + ".." + (entry.lastDataOffset() + 1) + " time="
                            + entry.lastTimestamp());
        });
        try (KafkaLogs kafka = new KafkaLogs()) {
            final UnifiedLog theirs = kafka.open(directory.resolve(PARTITION.toString()), true);
            final int next = (int) (Objects.requireNonNull(sequences.get(100L)) % WRAP);
            final long end = theirs.logEndOffset();
            theirs.appendAsLeader(idempotent(next), 5);
            assertEquals(end + 1, theirs.logEndOffset());
            theirs.appendAsLeader(idempotent(next), 5);
            assertEquals(end + 1, theirs.logEndOffset(), "Kafka stored a repetition");
            theirs.close();
            final Path newest = directory.resolve(PARTITION.toString()).resolve(LogFile.SNAPSHOT.nameAt(end + 1));
            final ProducerSnapshot snapshot = Objects.requireNonNull(
                    ProducerSnapshot.decode(end + 1, ByteBuffer.wrap(Files.readAllBytes(newest))));
            final Map<Long, List<String>> known = new TreeMap<>();
            snapshot.forEach(learnInto(known));
            assertEquals(table.keySet(), known.keySet());
            assertTrue(String.valueOf(known.get(100L)).contains("sequence=" + next + " offsets=" + end + ".."));
            open();
            assertTrue(readFrom <= end, () -> "readFrom=" + readFrom);
            assertEquals(model(), table);
            store.close();
        }
    }

    private static MemoryRecords idempotent(int sequence) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE,
                100,
                (short) 3,
                sequence,
                new SimpleRecord(System.currentTimeMillis(), "again".getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    @Tag("slow")
    void shouldListSnapshotsWhileTheOwnerReplacesPendingOnes() throws Exception {
        produce(1, 1, 0);
        produce(1, 1, 0);
        final SnapshotFiles files = (SnapshotFiles) ReflectionSupport.tryToReadFieldValue(
                        LogProducers.class.getDeclaredField("files"),
                        log.replica().producers())
                .get();
        final ProducerSnapshot older = new ProducerSnapshot.Builder().build(1, 0, 0);
        final ProducerSnapshot newer = new ProducerSnapshot.Builder().build(2, 0, 0);
        files.schedule(newer);

        final CompletableFuture<Void> maintenance = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 10_000; i++) {
                assertTrue(files.between(0, 2).contains(2L));
            }
        });
        while (!maintenance.isDone()) {
            files.schedule(older);
            files.schedule(newer);
        }
        maintenance.get();
    }
}
