package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.testing.TestSeed;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The readers of a standalone log skip the aborted records of many producers, some of which have lost a marker. */
@Tag("slow")
class InterleavedTransactionsTest {
    private static final int BATCHES = 60_000;

    private final BatchBuilder builder = new BatchBuilder(1024);
    private final List<MutableDirectBuffer> batches = new ArrayList<>();
    private final TreeSet<Long> committed = new TreeSet<>();
    private final Map<Long, List<Long>> open = new HashMap<>();
    private long scanned;

    @ParameterizedTest
    @ValueSource(ints = {1, 30, 5000})
    void shouldScanEachBatchAboutOnce(int producers, @TempDir Path directory) {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            fill(log, producers, new Random(TestSeed.get()));
            List<Long> expected = List.copyOf(committed);

            assertEquals(
                    expected,
                    log.read(0, Integer.MAX_VALUE).stream()
                            .map(LogRecord::offset)
                            .toList());
            // From the middle, some markers are behind the cursor and others are not.
            ReverseCursor cursor = log.cursorBefore(BATCHES / 2);
            for (long offset : committed.headSet(BATCHES / 2L, false).descendingSet()) {
                assertEquals(offset, cursor.previous().orElseThrow().offset());
            }
            assertTrue(cursor.previous().isEmpty());
        }

        TransactionMarkers markers = new TransactionMarkers();
        RecordBatch batch = new RecordBatch();
        RecordBatch ahead = new RecordBatch();
        TransactionMarkers.Source source = (from, isLast) -> batches.subList((int) from, batches.size()).stream()
                .anyMatch(bytes -> {
                    scanned++;
                    return isLast.test(ahead.wrap(bytes, 0, bytes.capacity()));
                });
        for (MutableDirectBuffer bytes : batches) {
            if (!batch.wrap(bytes, 0, bytes.capacity()).isControl()) {
                assertEquals(!committed.contains(batch.baseOffset()), markers.isAborted(source, 0, batch));
            }
        }
        assertTrue(scanned < 4L * batches.size(), "scanned=" + scanned + ", batches=" + batches.size());
    }

    private void fill(Log log, int producers, Random random) {
        for (int i = 0; i < BATCHES; i++) {
            long id = random.nextInt(producers);
            if (i % 20_000 == 10_000) {
                open.remove(id);
            } else if (open.containsKey(id) && random.nextInt(4) == 0) {
                end(log, id, random.nextBoolean());
                continue;
            }
            builder.transactional(true).control(false).reset();
            builder.append(0, null, new byte[1]);
            builder.build(id, (short) 0, 0);
            open.computeIfAbsent(id, key -> new ArrayList<>()).add(append(log));
        }
        List.copyOf(open.keySet()).forEach(id -> end(log, id, true));
    }

    private void end(Log log, long id, boolean commits) {
        List<Long> offsets = open.remove(id);
        new TransactionMarker(id, (short) 0, commits, 1, offsets.get(0)).build(builder, 0);
        append(log);
        committed.addAll(commits ? offsets : List.of());
    }

    private long append(Log log) {
        long offset = log.replica().append(builder.buffer(), 0, builder.length(), 0);
        MutableDirectBuffer bytes = Buffers.wrap(new byte[builder.length()]);
        bytes.putBytes(0, builder.buffer(), 0, builder.length());
        bytes.putLong(0, offset, ByteOrder.BIG_ENDIAN);
        batches.add(bytes);
        return offset;
    }
}
