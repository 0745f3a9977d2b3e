package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.SalvageReport.HiddenTransaction;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Salvage of a standalone log whose transaction markers are corrupt. */
class MarkerSalvageTest {
    private static final boolean IS_LONG = Boolean.getBoolean("tidemark.long");
    private static final TopicPartition LOG = new TopicPartition("log", 0);
    private static final String SEGMENT = "log-0/00000000000000000000.log";
    private static final long P = (1L << 62) + 0x1234_5678_9ABCL;
    private static final long Q = P + 77;
    private static final int OUTCOME = 69;

    /** The offsets of the first and the last marker. */
    private static final int MIDDLE = 3;

    private static final int LAST = 6;
    private static final HiddenTransaction FIRST_RECORDS = new HiddenTransaction(LOG, P, 0, 3, 2);

    private final List<Integer> positions = new ArrayList<>(List.of(0));
    private Map<String, byte[]> files = Map.of();
    private FileSystem disk = new MemoryFileSystem(1024);
    private byte[] original = {};
    private List<String> committed = List.of();

    @ParameterizedTest
    @CsvSource({"true,false", "false,false", "true,true", "false,true"})
    @Tag("slow")
    void shouldRestoreAMarkerWithAnyOneWrongByte(boolean commits, boolean isKafkas) throws IOException {
        write(commits, isKafkas);
        for (final int marker : List.of(MIDDLE, LAST)) {
            for (int at = positions.get(marker); at < positions.get(marker + 1); at++) {
                for (int bits = 1; bits < 256; bits++) {
                    final boolean isSampled = bits == 1 || (marker == MIDDLE && bits == 255);
                    // The checksum is linear, so other markers of this size would give the same matches.
                    final boolean hasAllValues = marker == MIDDLE && commits && !isKafkas;
                    if (isSampled || (IS_LONG && (Integer.bitCount(bits) == 1 || hasAllValues))) {
                        final byte[] bytes = original.clone();
                        bytes[at] ^= (byte) bits;
                        assertRestored(bytes, "marker=" + marker + ", byte=" + at + ", bits=" + bits, marker, at);
                    }
                }
            }
        }
    }

    // The header up to the checksum; one timestamp; the producer; the whole record.
    @ParameterizedTest
    @CsvSource({"0,17", "21,35", "35,61", "61,86", "35,73"})
    void shouldRestoreAMarkerWhoseZeroedFieldsFollowFromTheLog(int from, int to) throws IOException {
        for (final boolean commits : List.of(true, false)) {
            write(commits, false);
            assertRestored(zeroed(MIDDLE, from, to), "commits=" + commits, MIDDLE, 0);
        }
    }

    @Test
    void shouldRestoreAMarkerThatTheEndOfTheFileCuts() throws IOException {
        write(true, false);
        assertEquals(0, salvage(Arrays.copyOf(original, original.length - 20)).lostOffsets());
        assertArrayEquals(original, segment());
    }

    @Test
    void shouldRestoreMarkersBehindACorruptBatch() throws IOException {
        write(true, false);
        final byte[] bytes = original.clone();
        List.of(2, MIDDLE, 4).forEach(offset -> bytes[positions.get(offset) + 30] ^= 1);

        assertEquals(
                List.of(new SalvageReport.LostRange(LOG, 2, 3)), salvage(bytes).lostRanges());
        assertEquals(List.of("a", "q", "c"), read());
    }

    // The marker is in a later segment than its record, and compaction has left gaps around it.
    @Test
    void shouldRestoreAMarkerOfACompactedLog() throws IOException {
        final LogConfig config = SampleLog.CONFIG.toBuilder()
                .cleanupPolicy(CleanupPolicy.COMPACT)
                .build();
        try (Log log = open(config)) {
            append(log, P, "a");
            for (int i = 0; i < 40; i++) {
                log.append("key".getBytes(UTF_8), "other".getBytes(UTF_8));
                if (i == 20) {
                    append(log, new TransactionMarker(P, (short) 2, true, 1, 0));
                }
            }
            log.compact();
        }
        final byte[] commitKey = {8, 0, 0, 0, 1};
        files = SampleLog.read(disk, SampleLog.DIRECTORY);
        files.forEach((name, bytes) -> {
            for (int end = commitKey.length; name.endsWith(".log") && end <= bytes.length; end++) {
                if (Arrays.equals(bytes, end - commitKey.length, end, commitKey, 0, commitKey.length)) {
                    bytes[end - 1] = 0;
                }
            }
        });

        final SalvageReport report = salvage(files.get(SEGMENT));

        assertTrue(report.problems().toString().contains("corrupt transaction marker"), report.toString());
        assertEquals(0, report.lostOffsets());
        try (Log log = open(config)) {
            log.compact();
        }
        assertEquals("a", read().get(0));
    }

    @Test
    void shouldReportTheRecordsOfAMarkerThatIsGone() throws IOException {
        write(true, false);
        load(zeroed(MIDDLE, 0, 86));
        final SalvageReport preview = SampleLog.salvage(disk, true);
        final SalvageReport report = SampleLog.salvage(disk, false);
        final SalvageReport later = SampleLog.salvage(disk, true);

        for (final SalvageReport each : List.of(preview, report, later)) {
            assertEquals(List.of(FIRST_RECORDS), each.hiddenTransactions());
        }
        assertTrue(later.isIntact());
        assertEquals(List.of("q", "c"), read());
    }

    @Test
    void shouldReportNoTransactionThatLosesOnlyRecords() throws IOException {
        write(true, false);
        assertEquals(List.of(), salvage(zeroed(1, 0, 61)).hiddenTransactions());
        assertEquals(List.of("a", "b", "c"), read());
    }

    // Kafka's next marker covers all earlier records, and a tail delivers records without a marker.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReportRecordsThatMayHaveBeenAbortedButAreDelivered(boolean isKafkas) throws IOException {
        write(true, isKafkas);
        final int marker = isKafkas ? MIDDLE : LAST;
        final SalvageReport report = salvage(zeroed(marker, 0, 78));

        final String records = isKafkas ? "firstOffset=0, nextOffset=3" : "firstOffset=5, nextOffset=6";
        assertTrue(report.problems().toString().contains(records + "; readers get these"), report.toString());
        assertEquals(List.of(), report.hiddenTransactions());
        assertEquals(committed, read());
    }

    // The outcome is one bit, so it is flipped in each round, along with other bytes.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void shouldNeverRestoreAWrongOutcome(boolean commits) throws IOException {
        write(commits, false);
        final SplittableRandom random = new SplittableRandom(TestSeed.get());
        for (int round = 0; round < (IS_LONG ? 500 : 100); round++) {
            final byte[] bytes = original.clone();
            for (int n = random.nextInt(1, 4); n > 0; n--) {
                bytes[positions.get(MIDDLE) + random.nextInt(86)] = (byte) random.nextInt();
            }
            bytes[positions.get(MIDDLE) + OUTCOME] = (byte) (commits ? 0 : 1);
            final SalvageReport report = salvage(bytes);

            final boolean isRestored = report.lostOffsets() == 0;
            assertEquals(isRestored ? List.of() : List.of(FIRST_RECORDS), report.hiddenTransactions());
            assertEquals(
                    isRestored
                            ? committed
                            : committed.stream().filter(v -> !"ab".contains(v)).toList(),
                    read());
        }
    }

    private void assertRestored(byte[] bytes, String what, int marker, int at) throws IOException {
        final SalvageReport report = salvage(bytes);
        assertEquals(0, report.lostOffsets(), what);
        assertEquals(List.of(), report.hiddenTransactions(), what);
        final int field = at - positions.get(marker);
        // No later batch shows that the last leader epoch is too high.
        if (marker == LAST && field >= BatchDescriptor.LEADER_EPOCH && field < BatchDescriptor.MAGIC) {
            assertEquals(committed, read(), what);
        } else {
            assertArrayEquals(original, segment(), what);
        }
    }

    /** Writes "a" and "b" of P with "q" of Q between them, both markers, and P's next transaction with "c". */
    private void write(boolean commits, boolean isKafkas) throws IOException {
        disk = new MemoryFileSystem(1024);
        positions.subList(1, positions.size()).clear();
        try (Log log = open()) {
            append(log, P, "a");
            append(log, Q, "q");
            append(log, P, "b");
            append(log, new TransactionMarker(P, (short) 2, commits, 7, isKafkas ? -1 : 0));
            append(log, new TransactionMarker(Q, (short) 2, true, 1, isKafkas ? -1 : 1));
            append(log, P, "c");
            append(log, new TransactionMarker(P, (short) 2, commits, 8, isKafkas ? -1 : 5));
        }
        files = SampleLog.read(disk, SampleLog.DIRECTORY);
        original = segment();
        committed = commits ? List.of("a", "q", "b", "c") : List.of("q");
        assertEquals(committed, read());
    }

    private void append(Log log, long producerId, String value) {
        final BatchBuilder batch = new BatchBuilder(256).transactional(true);
        batch.append(1_700_000_000_000L, value.getBytes(UTF_8), value.getBytes(UTF_8));
        batch.build(producerId, (short) 2, 0);
        append(log, batch);
    }

    private void append(Log log, TransactionMarker marker) {
        final BatchBuilder batch = new BatchBuilder(256).transactional(true).control(true);
        if (marker.firstOffset() < 0) {
            batch.append(1_700_000_000_123L, new byte[] {0, 0, 0, (byte) (marker.commits() ? 1 : 0)}, new byte[] {
                0, 0, 0, 0, 0, 9
            });
            batch.build(marker.producerId(), marker.producerEpoch(), -1);
        } else {
            marker.build(batch, 1_700_000_000_123L);
        }
        append(log, batch);
    }

    private void append(Log log, BatchBuilder batch) {
        log.replica().append(batch.buffer(), 0, batch.length(), 3);
        positions.add(positions.get(positions.size() - 1) + batch.length());
    }

    private Log open() {
        return open(SampleLog.CONFIG);
    }

    private Log open(LogConfig config) {
        return SampleLog.open(
                LogStore.open(SampleLog.DIRECTORY, LogStoreConfig.defaults(), disk, () -> 5000L, () -> 0L), config);
    }

    private byte[] zeroed(int offset, int from, int to) {
        final byte[] bytes = original.clone();
        Arrays.fill(bytes, positions.get(offset) + from, positions.get(offset) + to, (byte) 0);
        return bytes;
    }

    private SalvageReport salvage(byte[] segment) throws IOException {
        load(segment);
        return SampleLog.salvage(disk, false);
    }

    private void load(byte[] segment) throws IOException {
        disk = new MemoryFileSystem(1024);
        for (final Map.Entry<String, byte[]> file : files.entrySet()) {
            final Path path = SampleLog.DIRECTORY.resolve(file.getKey());
            disk.createDirectories(path.getParent());
            try (FileHandle handle = disk.open(path, OpenMode.CREATE_NEW)) {
                handle.write(ByteBuffer.wrap(file.getKey().equals(SEGMENT) ? segment : file.getValue()), 0);
            }
        }
    }

    private byte[] segment() throws IOException {
        return SampleLog.read(disk, SampleLog.DIRECTORY).get(SEGMENT);
    }

    private List<String> read() {
        final List<String> values = new ArrayList<>();
        try (Log log = open();
                LogTail tail = log.tail(0)) {
            while (tail.position() < log.logEndOffset()) {
                try {
                    if (tail.advance()) {
                        values.add(new String(tail.record().value(), UTF_8));
                    }
                } catch (final LostRecordsException e) {
                    assertEquals(e.nextValidOffset(), tail.position());
                }
            }
        }
        return values;
    }
}
