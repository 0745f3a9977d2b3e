package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.SalvageReport.LostRange;
import io.tidemark.log.SampleLog.Batch;
import io.tidemark.log.SampleLog.Stop;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Salvage and the checks of an open, in the cases that {@link DamageTest} does not generate. */
@Tag("slow")
class SalvageTest {
    private static final TopicPartition LOG = new TopicPartition("log", 0);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(1, 2);
    private static final String FIRST = "00000000000000000000.log";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(Stop.class)
    void shouldSurviveACrashOrPowerFailureAtAnyStep(Stop stop) throws IOException {
        final SampleLog sample = new SampleLog(stop, false);
        final Map<String, byte[]> files = new TreeMap<>(sample.files);
        final List<Batch> batches = sample.batches();
        final List<Batch> damaged = List.of(batches.get(16), batches.get(26));
        for (final Batch batch : damaged) {
            flip(files, batch.file(), batch.position() + 70);
        }
        files.remove(batches.get(0).file());
        flip(files, "tidemark.positions", 20);
        flip(files, "tidemark.properties", 20);
        final Map<Long, String> expected = salvageAndRead(sample, sample.diskWith(files));
        assertTrue(expected.size() > 15, expected.toString());

        for (int step = 1; ; step += Boolean.getBoolean("tidemark.long") ? 1 : 3) {
            final FaultyFileSystem disk = sample.diskWith(files);
            disk.crashAt(step);
            try {
                SampleLog.salvage(disk, false);
            } catch (final StorageException crash) {
                assertTrue(disk.hasCrashed(), crash.toString());
            }
            if (!disk.hasCrashed()) {
                return;
            }
            disk.restartProcess();
            final FaultyFileSystem afterPowerFailure = sample.diskAfterPowerFailure(disk, step);
            for (final FaultyFileSystem next : List.of(disk, afterPowerFailure)) {
                assertEquals(expected, salvageAndRead(sample, next), "crash at step " + step);
                final Map<String, byte[]> after = SampleLog.read(next, SampleLog.DIRECTORY);
                for (final Batch batch : damaged) {
                    assertTrue(
                            Arrays.equals(files.get(batch.file()), after.get(batch.file() + ".damaged")),
                            "step " + step);
                }
            }
        }
    }

    private static Map<Long, String> salvageAndRead(SampleLog sample, FaultyFileSystem disk) {
        final SalvageReport report = SampleLog.salvage(disk, false);
        final Map<Long, String> found = new TreeMap<>();
        final List<LostRange> told = new ArrayList<>();
        try (Log log = SampleLog.open(sample.store(disk), SampleLog.CONFIG);
                LogTail tail = log.tail(log.logStartOffset())) {
            DamageTest.readAll(tail, found, told);
            assertEquals(sample.endOffset, log.logEndOffset());
            assertEquals(
                    report.lostOffsets(),
                    told.stream()
                            .mapToLong(range -> range.nextValidOffset() - range.fromOffset())
                            .sum());
            assertTrue(sample.records.entrySet().containsAll(found.entrySet()));
        }
        return found;
    }

    private static void flip(Map<String, byte[]> files, String name, int position) {
        final byte[] bytes = files.get(name).clone();
        bytes[position] ^= 1;
        files.put(name, bytes);
    }

    /** Overwrites several ranges at once, as bad sectors and misdirected writes do. */
    @ParameterizedTest
    @EnumSource(names = {"CLOSE", "KILL"})
    void shouldKeepTheBatchesBetweenOverwrittenRanges(Stop stop) throws IOException {
        final long seed = Long.getLong("tidemark.damage.seed", 1);
        final SplittableRandom random = new SplittableRandom(seed);
        final SampleLog sample = new SampleLog(stop, false, false);
        final List<Batch> batches = sample.batches();
        for (int round = Boolean.getBoolean("tidemark.long") ? 5000 : 50; round > 0; round--) {
            final Map<String, byte[]> files = new TreeMap<>(sample.files);
            final Map<Long, String> intact = new TreeMap<>(sample.records);
            for (int n = random.nextInt(1, 4); n > 0; n--) {
                final Batch hit = batches.get(random.nextInt(batches.size()));
                final byte[] bytes = files.get(hit.file()).clone();
                final int from = hit.position() + random.nextInt(hit.size());
                final byte[] junk = new byte[Math.min(bytes.length - from, random.nextInt(24, 300))];
                if (random.nextBoolean()) {
                    random.nextBytes(junk);
                }
                System.arraycopy(junk, 0, bytes, from, junk.length);
                files.put(hit.file(), bytes);
                batches.stream()
                        .filter(batch -> batch.file().equals(hit.file())
                                && batch.position() < from + junk.length
                                && from < batch.position() + batch.size())
                        .forEach(batch -> intact.keySet()
                                .removeIf(offset -> offset >= batch.baseOffset() && offset < batch.nextOffset()));
            }
            final String replay = "round " + round + " with -Dtidemark.damage.seed=" + seed;
            final Map<Long, String> found =
                    assertDoesNotThrow(() -> salvageAndRead(sample, sample.diskWith(files)), replay);
            intact.keySet().removeAll(found.keySet());
            assertEquals(Map.of(), intact, replay);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldNotTrustABaseOffsetThatAnOverwrittenRangeReaches(int fromEnd) throws IOException {
        final SampleLog sample = new SampleLog(Stop.CLOSE, false, false);
        final Batch hit = sample.batches().get(sample.batches().size() - fromEnd);
        final Batch before = sample.batches().get(sample.batches().size() - fromEnd - 1);
        final Map<String, byte[]> files = new TreeMap<>(sample.files);
        final byte[] bytes = files.get(hit.file()).clone();
        Arrays.fill(bytes, hit.position() - 20, hit.position() + 3, (byte) 7);
        files.put(hit.file(), bytes);

        final Map<Long, String> expected = new TreeMap<>(sample.records);
        expected.keySet().removeIf(offset -> offset >= before.baseOffset() && offset < hit.nextOffset());
        assertEquals(expected, salvageAndRead(sample, sample.diskWith(files)));
    }

    @Test
    void shouldCutEveryPrefixOfAnAppendThatHasABatchInItsValue() throws IOException {
        final SampleLog sample = new SampleLog(Stop.KILL, false);
        final List<Batch> batches = sample.batches();
        final Batch last = batches.get(batches.size() - 1);
        final BatchBuilder builder = new BatchBuilder(512);
        builder.append(
                1,
                null,
                TestBatches.replicated(sample.endOffset + 1, 3, "inner").byteArray());
        builder.append(1, null, "more".getBytes(UTF_8));
        final byte[] append = new byte[builder.build(-1, (short) -1, -1)];
        builder.buffer().getBytes(0, append);
        ByteBuffer.wrap(append).putLong(0, sample.endOffset).putInt(12, 3);
        // A system call writes in order. A mapped append stores the first 16 bytes last.
        for (final int from : new int[] {0, 16}) {
            for (int to = from; to < append.length - 1; to++) {
                final Map<String, byte[]> files = new TreeMap<>(sample.files);
                final byte[] bytes = Arrays.copyOf(files.get(last.file()), 2048);
                System.arraycopy(append, from, bytes, last.position() + last.size() + from, to - from);
                files.put(last.file(), bytes);
                assertEquals(
                        List.of(),
                        SampleLog.salvage(sample.diskWith(files), true).problems(),
                        from + " to " + to);
                try (Log log = SampleLog.open(sample.store(sample.diskWith(files)), SampleLog.CONFIG)) {
                    assertEquals(sample.endOffset, log.logEndOffset(), from + " to " + to);
                }
            }
        }
    }

    @Test
    void shouldNotCutUnflushedRecordsBehindACorruptOneAfterAKill() throws IOException {
        final LogStore store = LogStore.open(directory, LogStoreConfig.defaults());
        fill(store.openLog(ORDERS, TOPIC, SampleLog.CONFIG), 5);
        store.abandon();
        flipInRecord(directory.resolve("orders-0"), 2);

        try (LogStore again = LogStore.open(directory, LogStoreConfig.defaults())) {
            final String message = assertThrows(
                            CorruptLogException.class, () -> again.openLog(ORDERS, TOPIC, SampleLog.CONFIG))
                    .getMessage();
            assertTrue(message.contains("missing offsets: [2 to 2]") && message.contains("log salvage"), message);
            assertThrows(CorruptLogException.class, () -> again.openReplica(ORDERS, TOPIC, SampleLog.CONFIG, () -> 0));
        }
    }

    @Test
    void shouldSalvageAtOpenOnlyIfAsked() throws IOException {
        try (Log log = Unflushed.open(directory)) {
            fill(log, 5);
        }
        flipInRecord(directory.resolve("log-0"), 2);
        Files.writeString(directory.resolve("tidemark.properties"), "");
        assertThrows(CorruptLogException.class, () -> Log.open(directory));

        final LogConfig unattended =
                Unflushed.builder().onCorruption(OnCorruption.SALVAGE).build();
        try (Warnings warnings = new Warnings();
                Log log = Log.openShared(directory, unattended)) {
            assertEquals(List.of(0L, 1L, 3L, 4L), offsets(log));
            assertEquals(5, log.append(new byte[1]));
            assertEquals(1, warnings.count("salvaged", "missing offsets: [2 to 2]"));
        }
        try (Warnings warnings = new Warnings()) {
            Log.openShared(directory, unattended).close();
            assertEquals(0, warnings.count(""));
        }
        assertEquals(List.of(new LostRange(LOG, 2, 3)), Log.verify(directory).lostRanges());
    }

    @Test
    void shouldNotStartOverWhenTheLogDirectoryIsGone() throws IOException {
        try (Log log = Unflushed.open(directory)) {
            fill(log, 5);
            log.positions().commit("reader", 3);
        }
        Directories.deleteAll(directory.resolve("log-0"));
        for (int attempt = 0; attempt < 2; attempt++) {
            final String message = assertThrows(CorruptLogException.class, () -> Log.open(directory))
                    .getMessage();
            assertTrue(message.contains("fromOffset=0, nextOffset=5"), message);
        }
        assertFalse(Log.verify(directory).isIntact());
        assertEquals(List.of(new LostRange(LOG, 0, 5)), Log.salvage(directory).lostRanges());
        try (Log log = Log.open(directory)) {
            assertEquals(5, log.append(new byte[1]));
            assertEquals(Map.of("reader", 3L), log.positions().all());
        }
    }

    @Test
    void shouldKeepTheEvidenceOfOneLogWhileOthersAreUsed() throws IOException {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            fill(store.openLog(ORDERS, TOPIC, SampleLog.CONFIG), 5);
        }
        Directories.deleteAll(directory.resolve("orders-0"));
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            fill(store.openLog(new TopicPartition("other", 0), TOPIC, SampleLog.CONFIG), 1);
        }
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertThrows(CorruptLogException.class, () -> store.openLog(ORDERS, TOPIC, SampleLog.CONFIG));
            store.delete(ORDERS, TOPIC);
            assertEquals(0, store.openLog(ORDERS, TOPIC, SampleLog.CONFIG).logEndOffset());
        }
    }

    @Test
    void shouldSalvageABrokersLogsOnlyOneByOne() throws IOException {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            store.replicas().life().bind("cluster", 1);
            fill(store.openReplica(ORDERS, TOPIC, SampleLog.CONFIG, () -> 0), 5);
        }
        flipInRecord(directory.resolve("orders-0"), 4);
        assertEquals(1, Log.verify(directory).lostOffsets());
        assertTrue(assertThrows(StorageException.class, () -> Log.salvage(directory))
                .getMessage()
                .contains("broker"));

        assertEquals(
                List.of(new LostRange(ORDERS, 4, 5)),
                Log.salvage(directory.resolve("orders-0")).lostRanges());
        assertTrue(Files.readString(directory.resolve("tidemark.properties")).contains("lossPossible=true"));
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            final Log log = store.openReplica(ORDERS, TOPIC, SampleLog.CONFIG, () -> 0);
            assertEquals(List.of(0L, 1L, 2L, 3L), offsets(log));
            assertEquals(5, log.logEndOffset());
        }
    }

    @Test
    void shouldRejectADirectoryThatIsInUseOrHasNoLog() {
        final Path missing = directory.resolve("missing");
        assertTrue(assertThrows(StorageException.class, () -> Log.salvage(missing))
                .getMessage()
                .contains("not a data directory"));
        assertFalse(Files.exists(missing));
        try (Log log = Unflushed.open(directory)) {
            fill(log, 1);
            assertTrue(assertThrows(StorageException.class, () -> Log.salvage(directory))
                    .getMessage()
                    .contains("in use"));
        }
        final List<Long> progress = new ArrayList<>();
        assertTrue(Log.verify(directory, (checked, total) -> progress.add(total - checked))
                .isIntact());
        assertEquals(List.of(0L), progress);
    }

    @Test
    void shouldChangeNothingIfTheDiskIsFull() throws IOException {
        final SampleLog sample = new SampleLog(Stop.CLOSE, false);
        final Map<String, byte[]> files = new TreeMap<>(sample.files);
        final Batch batch = sample.batches().get(16);
        flip(files, batch.file(), batch.position() + 70);
        final FaultyFileSystem disk = sample.diskWith(files);
        disk.fillDisk();
        assertThrows(DiskFullException.class, () -> SampleLog.salvage(disk, false));
        assertTrue(Arrays.equals(
                files.get(batch.file()),
                SampleLog.read(disk, SampleLog.DIRECTORY).get(batch.file())));
        disk.heal();
        assertEquals(
                sample.records.size() - (batch.nextOffset() - batch.baseOffset()),
                salvageAndRead(sample, disk).size());
    }

    private static void fill(Log log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(("record " + i).getBytes(UTF_8));
        }
    }

    private static List<Long> offsets(Log log) {
        return log.read(0, 100).stream().map(LogRecord::offset).toList();
    }

    private static void flipInRecord(Path log, int number) throws IOException {
        final byte[] bytes = Files.readAllBytes(log.resolve(FIRST));
        bytes[number * (ByteBuffer.wrap(bytes).getInt(8) + 12) + 70] ^= 1;
        Files.write(log.resolve(FIRST), bytes);
    }
}
