package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogRecord;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.SalvageReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestSeed;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Damages logs with holes from one bit to a whole segment, and compares the open, salvage and {@code log verify}. */
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "a copy is recognized by its inodes")
class OneVerdictTest {
    private static final int ROUNDS =
            Integer.getInteger("tidemark.verdict.rounds", Boolean.getBoolean("tidemark.long") ? 300 : 3);
    private static final LogConfig CONFIG =
            LogConfig.builder().segmentBytes(400_000).batchBytesMax(16_384).build();
    private static final LogStoreConfig STORE =
            LogStoreConfig.builder().reserveBytes(0).build();

    enum State {
        CLOSED,
        KILLED,
        COPY_OF_CLOSED,
        COPY_OF_KILLED,
        BACKUP
    }

    /** A flushed batch with one record. */
    private record Batch(Path file, int position, String bytes) {
        boolean isIn(byte[] content) {
            return position + bytes.length() <= content.length
                    && bytes.equals(new String(content, position, bytes.length(), StandardCharsets.ISO_8859_1));
        }
    }

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final List<byte[]> values = new ArrayList<>();
    private final List<Batch> batches = new ArrayList<>();
    private final Set<Integer> intact = new TreeSet<>();
    private String what;

    @ParameterizedTest
    @EnumSource(State.class)
    void shouldAgreeAndKeepEveryIntactRecord(State state) throws IOException {
        Random seeds = new Random(TestSeed.get() + state.name().hashCode());
        for (int round = 0; round < ROUNDS; round++) {
            long seed = seeds.nextLong();
            // A copy would be in another state, so each check gets the same log written again.
            checkOpen(damaged(state, seed));
            checkSalvage(damaged(state, seed), state);
        }
    }

    @ParameterizedTest
    @EnumSource(State.class)
    @Sampled(every = 2)
    void shouldRejectWhateverSmallFileTheOpenRejects(State state) throws IOException {
        long seed = TestSeed.get();
        Path data = write(state, new Random(seed), 3);
        assertEquals("", verify(data).out());
        for (Path file : filesIn(data, "")) {
            for (String content : List.of("", "corrupt", SmallFile.sealed("version=9\n"))) {
                write(state, new Random(seed), 3);
                if (content.isEmpty()) {
                    Files.deleteIfExists(file);
                } else {
                    Files.writeString(file, content);
                }
                what = file + " with '" + content + "'";
                assertTrue(verify(data).exitCode() == 1 || isWhole(data), what);
            }
        }
    }

    private void checkOpen(Path data) throws IOException {
        CommandRun run = verify(data);
        boolean isWhole = isWhole(data);
        assertTrue(isWhole || run.exitCode() == 1, what);
        // Reads do not check epochs.
        assertTrue(
                !isWhole || run.outLines().stream().allMatch(line -> line.matches("note: .*|.*leader epochs.*")),
                what + run.describe());
        StringBuilder kept = new StringBuilder();
        for (Path file : filesIn(data, ".log", ".damaged")) {
            kept.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        int at = 0;
        for (int offset : intact) {
            at = kept.indexOf(batches.get(offset).bytes(), at);
            assertTrue(at >= 0, what + ", the open destroyed offset " + offset);
        }
    }

    /** Whether the log opens with all its records and positions. */
    private boolean isWhole(Path data) {
        try (Log log = Log.openShared(data, CONFIG, STORE)) {
            assertEquals(
                    values.size(),
                    log.logEndOffset()
                            - log.logStartOffset()
                            + log.recoveryReport().lostOffsets(),
                    what);
            log.positions().all();
            return readAll(log).size() == values.size();
        } catch (StorageException | InvalidBatchException rejected) {
            return false;
        }
    }

    private void checkSalvage(Path data, State state) throws IOException {
        Map<Path, byte[]> before = segmentsIn(data);
        SalvageReport preview = Log.verify(data);
        SalvageReport report = Log.salvage(data);
        assertEquals(preview.lostRanges(), report.lostRanges(), what);
        for (Map.Entry<Path, byte[]> segment : before.entrySet()) {
            Path original = Path.of(segment.getKey() + ".damaged");
            byte[] kept = Files.readAllBytes(Files.exists(original) ? original : segment.getKey());
            assertArrayEquals(segment.getValue(), Arrays.copyOf(kept, segment.getValue().length), what);
        }
        try (Log log = Log.openShared(data, CONFIG, STORE)) {
            // Only a copy that ends like a running log may use offsets again.
            assertTrue(log.logEndOffset() == values.size() || state.name().startsWith("COPY"), what);
            Set<Integer> read = readAll(log);
            assertTrue(read.containsAll(intact), what + report);
            assertEquals(values.size() - read.size(), report.lostOffsets(), what + report);
            for (int offset : read) {
                assertFalse(
                        report.lostRanges().stream()
                                .anyMatch(lost -> lost.fromOffset() <= offset && offset < lost.nextValidOffset()),
                        what + report);
            }
        }
        assertEquals("", verify(data).out(), what);
    }

    private Set<Integer> readAll(Log log) {
        Set<Integer> read = new TreeSet<>();
        for (LogRecord record : log.read(log.logStartOffset(), Integer.MAX_VALUE)) {
            assertArrayEquals(values.get((int) record.offset()), record.value(), what);
            read.add((int) record.offset());
        }
        return read;
    }

    private Path damaged(State state, long seed) throws IOException {
        Random random = new Random(seed);
        Path data = write(state, random, 1 + random.nextInt(500));
        batches.clear();
        segmentsIn(data).forEach((file, content) -> {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.remaining() > 12 && bytes.getInt(bytes.position() + 8) > 0) {
                int at = bytes.position();
                int size = 12 + bytes.getInt(at + 8);
                batches.add(new Batch(file, at, new String(content, at, size, StandardCharsets.ISO_8859_1)));
                bytes.position(at + size);
            }
        });
        what = "round " + seed + ", records=" + values.size();
        for (int holes = 1 + random.nextInt(2); holes > 0; holes--) {
            damage(random);
        }
        Map<Path, byte[]> left = segmentsIn(data);
        intact.clear();
        for (int offset = 0; offset < values.size(); offset++) {
            Batch batch = batches.get(offset);
            if (batch.isIn(left.getOrDefault(batch.file(), new byte[0]))) {
                intact.add(offset);
            }
        }
        return data;
    }

    private void damage(Random random) throws IOException {
        Batch batch = batches.get(random.nextInt(5) == 0 ? batches.size() - 1 : random.nextInt(batches.size()));
        int position = switch (random.nextInt(5)) {
            case 0 -> 0;
            case 1 -> batch.position();
            case 2 -> batch.position() / 512 * 512;
            case 3 -> batch.position() + random.nextInt(21);
            default -> batch.position() + random.nextInt(batch.bytes().length());
        };
        String kind = List.of("bit", "bit", "zeros", "zeros", "zeros", "noise", "cut", "delete")
                .get(random.nextInt(8));
        try (RandomAccessFile file = new RandomAccessFile(batch.file().toFile(), "rw")) {
            int size = 1 << (random.nextBoolean() ? random.nextInt(16) : 16 + random.nextInt(4));
            byte[] hole =
                    new byte[(int) Math.max(0, Math.min(kind.equals("bit") ? 1 : size, file.length() - position))];
            what += ", " + kind + " of " + hole.length + " at " + position + " in "
                    + batch.file().getFileName() + " near " + batch.position();
            if (kind.equals("noise")) {
                random.nextBytes(hole);
            } else if (kind.equals("bit")) {
                file.seek(position);
                Arrays.fill(hole, (byte) (file.read() ^ (1 << random.nextInt(8))));
            }
            file.seek(position);
            file.write(hole);
            if (kind.equals("cut")) {
                file.setLength(position);
            }
        }
        if (kind.equals("delete")) {
            Files.delete(batch.file());
        }
    }

    private Path write(State state, Random random, int records) throws IOException {
        Directories.delete(root.resolve("round"));
        Path source = root.resolve("round/source");
        Path copy = root.resolve("round/copy");
        LogStore store = LogStore.open(source, STORE);
        Log log = store.openShared("log", CONFIG);
        values.clear();
        for (int i = 0; i < records; i++) {
            values.add(new byte[random.nextInt(4000)]);
            random.nextBytes(values.get(i));
            log.append(values.get(i));
        }
        log.positions().commit("reader", 1);
        log.flush();
        if (state == State.BACKUP) {
            log.backup(copy);
        }
        if (state == State.KILLED || state == State.COPY_OF_KILLED) {
            store.abandon();
        } else {
            store.close();
        }
        if (state == State.COPY_OF_CLOSED || state == State.COPY_OF_KILLED) {
            Files.createDirectories(copy.resolve("log-0"));
            for (Path file : filesIn(source, "")) {
                Files.copy(file, copy.resolve(source.relativize(file)));
            }
        }
        return Files.exists(copy) ? copy : source;
    }

    private static CommandRun verify(Path data) {
        return CommandRun.of("log", "verify", data.toString());
    }

    private static Map<Path, byte[]> segmentsIn(Path data) throws IOException {
        Map<Path, byte[]> segments = new TreeMap<>();
        for (Path file : filesIn(data, ".log")) {
            segments.put(file, Files.readAllBytes(file));
        }
        return segments;
    }

    private static List<Path> filesIn(Path directory, String... suffixes) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> !file.getParent().endsWith("tidemark.reserve"))
                    .filter(file ->
                            Files.isRegularFile(file) && Stream.of(suffixes).anyMatch(file.toString()::endsWith))
                    .sorted()
                    .toList();
        }
    }
}
