package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.IndexMemory;
import io.tidemark.log.segment.OffsetIndex;
import io.tidemark.log.segment.TimeIndex;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Changed bytes under every reader: only the documented exceptions, and no more memory than the readers may take. More
 * and other runs: {@code -Dtest=FuzzTest -Dtidemark.seed=N -Dtidemark.fuzz.runs=N}.
 */
class FuzzTest {
    private static final long SEED = Long.getLong("tidemark.seed", 6);
    private static final int RUNS = Integer.getInteger("tidemark.fuzz.runs", 1);
    private static final long ALLOCATED_MAX = 160L << 20;
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(2500)
            .batchBytesMax(2000)
            .indexIntervalBytes(300)
            .build();

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @TempDir
    Path directory;

    private static SplittableRandom random() {
        System.err.println(
                "seed=" + SEED + "; replay: -Dtest=FuzzTest -Dtidemark.seed=" + SEED + " -Dtidemark.fuzz.runs=" + RUNS);
        return new SplittableRandom(SEED);
    }

    private void assertBounded(Runnable reading, String what) {
        final long thread = Thread.currentThread().getId();
        final long before = threads.getThreadAllocatedBytes(thread);
        reading.run();
        final long allocated = threads.getThreadAllocatedBytes(thread) - before;
        assertTrue(allocated <= ALLOCATED_MAX, what + " allocated " + allocated);
    }

    private static byte[] mutated(byte[] good, SplittableRandom random) {
        byte[] bad = good.clone();
        for (int i = random.nextInt(4); i >= 0 && bad.length > 0; i--) {
            final int at = random.nextInt(bad.length);
            switch (random.nextInt(6)) {
                case 0 -> bad[at] ^= (byte) (1 << random.nextInt(8));
                case 1 -> bad[at] = (byte) random.nextInt(256);
                case 2 -> Arrays.fill(bad, at, Math.min(bad.length, at + 4), (byte) (0x7f + random.nextInt(2) * 0x80));
                case 3 -> Arrays.fill(bad, at, Math.min(bad.length, at + random.nextInt(64)), (byte) 0);
                case 4 -> bad = Arrays.copyOf(bad, random.nextInt(bad.length + 1));
                default -> bad = Arrays.copyOf(bad, bad.length + random.nextInt(64));
            }
        }
        return bad;
    }

    // Batches of every kind with a checksum that is right again: views, cursors, and a log that takes what is good.
    @Test
    void shouldMeetHostileBatchesWithItsOwnException() {
        final SplittableRandom random = random();
        final List<MutableDirectBuffer> good = AllKinds.ours(1);
        final RecordBatch view = new RecordBatch();
        int accepted = 0;
        int rejected = 0;
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            for (int run = 0; run < 3000 * RUNS; run++) {
                final byte[] bad = mutated(good.get(random.nextInt(good.size())).byteArray(), random);
                final MutableDirectBuffer buffer = Buffers.wrap(bad);
                if (bad.length > 61) {
                    if (random.nextInt(4) > 0) {
                        buffer.putInt(8, bad.length - 12, ByteOrder.BIG_ENDIAN);
                    }
                    final CRC32C crc = new CRC32C();
                    crc.update(bad, 21, bad.length - 21);
                    buffer.putInt(17, (int) crc.getValue(), ByteOrder.BIG_ENDIAN);
                }
                assertBounded(() -> walk(view, buffer), "seed=" + SEED + ", run=" + run);
                final long end = log.logEndOffset();
                try {
                    log.replica().append(buffer, 0, bad.length, 0);
                    accepted++;
                } catch (final InvalidBatchException e) {
                    rejected++;
                    assertEquals(end, log.logEndOffset());
                }
            }
            // Every batch that a leader accepts is readable.
            final int[] batches = {0};
            log.forEachBatch(0, Long.MAX_VALUE, batch -> {
                batch.ensureValid();
                final RecordCursor records = batch.records();
                int count = 0;
                while (records.next()) {
                    count++;
                }
                assertEquals(batch.recordCount(), count);
                batches[0]++;
            });
            assertEquals(accepted, batches[0]);
        }
        assertTrue(accepted > 10 && rejected > 500, "accepted=" + accepted + ", rejected=" + rejected);
    }

    private static void walk(RecordBatch view, MutableDirectBuffer buffer) {
        try {
            final RecordCursor records = view.wrap(buffer, 0, buffer.capacity()).records();
            while (records.next()) {
                records.key();
                records.value();
                final HeaderCursor headers = records.headers();
                while (headers.next()) {
                    headers.keyBytes();
                    headers.value();
                }
            }
        } catch (final InvalidBatchException e) {
            assertTrue(String.valueOf(e.getMessage()).contains("field="), String.valueOf(e.getMessage()));
        }
    }

    // The decoders of index files: an index that can be searched, or none; never an exception.
    @Test
    void shouldDecodeIndexFilesOrRejectThem() {
        final SplittableRandom random = random();
        final IndexMemory memory = new IndexMemory(1 << 30);
        final OffsetIndex offsets = new OffsetIndex(4096, memory);
        final TimeIndex times = new TimeIndex(4096, memory);
        for (int i = 0; i < 40; i++) {
            offsets.append(i * 7, i * 300);
            times.add(1000L + i, i * 7L);
            times.addEntry();
        }
        final ByteBuffer offsetBytes = ByteBuffer.allocate(4096);
        final ByteBuffer timeBytes = ByteBuffer.allocate(4096);
        assertEquals(40, offsets.encode(0, 20_000, offsetBytes));
        assertEquals(40, times.encode(0, times.entryCount(), timeBytes));
        final byte[] goodOffsets = bytes(offsetBytes.flip());
        final byte[] goodTimes = bytes(timeBytes.flip());
        int rejected = 0;
        for (int run = 0; run < 5000 * RUNS; run++) {
            final ByteBuffer badOffsets = ByteBuffer.wrap(mutated(goodOffsets, random));
            final ByteBuffer badTimes = ByteBuffer.wrap(mutated(goodTimes, random));
            final OffsetIndex index = OffsetIndex.decode(badOffsets, 20_000, 4096, memory);
            if (index != null) {
                for (int i = 0; i < 300; i += 50) {
                    final long entry = index.floor(i);
                    assertTrue(entry == OffsetIndex.NO_ENTRY || OffsetIndex.relativeOffset(entry) <= i);
                }
            } else {
                rejected++;
            }
            final TimeIndex byTime = TimeIndex.decode(badTimes, 1039, 4096, memory);
            if (byTime != null) {
                assertEquals(1039, byTime.maxTimestamp());
                byTime.floorBelow(random.nextLong());
            } else {
                rejected++;
            }
        }
        assertTrue(rejected > 1000, "rejected=" + rejected);
    }

    private static byte[] bytes(ByteBuffer buffer) {
        final byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    /** A closed data directory with a file of every kind, and its log's contents before and after a deletion. */
    private record Directory(Path path, List<Path> files, List<String> all, List<String> kept) {}

    private Directory goodDirectory() throws IOException {
        final Path good = directory.resolve("good");
        final List<String> all;
        final List<String> kept;
        try (Log log = Log.openSingleWriter(good, SMALL)) {
            int number = 0;
            for (final MutableDirectBuffer batch : AllKinds.ours(3)) {
                log.replica().append(batch, 0, batch.capacity(), number++ / 8);
            }
            all = KafkaLogs.lines(log);
            log.deleteRecordsBefore(4);
            kept = KafkaLogs.lines(log);
            log.replica()
                    .producers()
                    .scheduleSnapshot(log.logEndOffset(), table -> table.onBatch(77, (short) 0, 2, 50, 51, 1000));
        }
        assertTrue(kept.size() < all.size());
        final Path first = good.resolve("log-0/00000000000000000000.log");
        final String mark = "version=1\nendOffset=4\nsizeBytes=" + Files.size(first) + "\n";
        Files.write(good.resolve("log-0/00000000000000000000.truncated"), resealed(".truncated", mark.getBytes(UTF_8)));
        try (Stream<Path> walk = Files.walk(good)) {
            final List<Path> files = walk.filter(Files::isRegularFile)
                    .filter(file -> !file.endsWith(".lock"))
                    .sorted()
                    .toList();
            for (final String kind : List.of(".log", ".summary", ".snapshot", ".truncated", "tidemark.log-starts")) {
                assertTrue(files.stream().anyMatch(file -> file.toString().endsWith(kind)), kind);
            }
            return new Directory(good, files, all, kept);
        }
    }

    private static boolean isSealed(String file) {
        return file.contains("tidemark.") || file.matches(".*\\.(truncated|summary|snapshot)");
    }

    /** Recomputes the checksum so that the content reaches the parser. */
    private static byte[] resealed(String file, byte[] content) {
        final CRC32C crc = new CRC32C();
        if (file.endsWith(".summary") || file.endsWith(".snapshot")) {
            final boolean isSummary = file.endsWith(".summary");
            if (content.length >= 40) {
                crc.update(content, isSummary ? 0 : 6, isSummary ? 36 : content.length - 6);
                ByteBuffer.wrap(content).putInt(isSummary ? 36 : 2, (int) crc.getValue());
            }
            return content;
        }
        final String text = new String(content, UTF_8);
        final int seal = text.lastIndexOf("crc32c=");
        final String lines = seal < 0 ? text : text.substring(0, seal);
        crc.update(lines.getBytes(UTF_8));
        return (lines + String.format("crc32c=%08x\n", crc.getValue())).getBytes(UTF_8);
    }

    // Fuzzes any file of a closed data directory: batches, indexes, summaries, snapshots, epochs, markers, identity,
    // checkpoints. Half of those with a Tidemark checksum get a valid one. The log opens or reports why not; each read
    // is correct or rejected.
    @Test
    @Tag("slow")
    void shouldMeetHostileDirectoriesWithItsOwnExceptions() throws IOException {
        final SplittableRandom random = random();
        final Directory good = goodDirectory();
        final Set<String> known = new HashSet<>(good.all());
        good.all().forEach(line -> known.add(contentOf(line)));
        int opened = 0;
        int rejected = 0;
        for (int run = 0; run < 80 * RUNS; run++) {
            final Path copy = directory.resolve("run-" + run);
            TimestampLookupTest.copy(good.path(), copy);
            final Path target = copy.resolve(good.path()
                    .relativize(good.files().get(random.nextInt(good.files().size()))));
            final byte[] bad = mutated(Files.readAllBytes(target), random);
            final String name = target.getFileName().toString();
            final boolean isResealed = isSealed(name) && random.nextBoolean();
            Files.write(target, isResealed ? resealed(name, bad) : bad);
            final String what = "seed=" + SEED + ", run=" + run + ", file=" + target + ", resealed=" + isResealed;
            final List<String> lines = new ArrayList<>();
            assertBounded(() -> lines.addAll(opened(copy, name.endsWith(".log"), what)), what);
            opened += lines.isEmpty() ? 0 : 1;
            rejected += lines.isEmpty() ? 1 : 0;
            if (name.endsWith(".log")) {
                // No checksum covers the offset and the epoch of a batch.
                lines.replaceAll(FuzzTest::contentOf);
            }
            if (name.endsWith(".log") || name.equals("tidemark.log-starts") || isResealed) {
                assertTrue(
                        known.containsAll(lines) && lines.size() <= good.all().size(), what);
            } else if (!lines.isEmpty()) {
                assertEquals(good.kept(), lines, what);
            }
        }
        assertTrue(opened > 10 * RUNS && rejected > 5 * RUNS, "opened=" + opened + ", rejected=" + rejected);
    }

    private static String contentOf(String line) {
        return line.substring(line.indexOf(" time="));
    }

    private static List<String> opened(Path store, boolean isPlaceKnown, String what) {
        try (Log log = Log.openSingleWriter(store, SMALL)) {
            for (int epoch = -1; epoch < 5; epoch++) {
                log.replica().endOffsetForEpoch(epoch);
            }
            log.offsetForTimestamp(1_700_000_020_000L);
            log.replica().producers().replay((ProducerBatches)
                    (producerId, epoch, baseSequence, baseOffset, nextOffset, timestamp) -> {});
            return KafkaLogs.lines(log);
        } catch (final StorageException e) {
            final String message = String.valueOf(e.getMessage());
            assertTrue(message.contains("="), what + ": " + message);
            if (isPlaceKnown && !message.contains("expectedBytes=")) {
                for (final String part : List.of("file=", "position=", "field=")) {
                    assertTrue(message.contains(part), what + ": " + part + " is missing in: " + message);
                }
            }
            return List.of();
        }
    }
}
