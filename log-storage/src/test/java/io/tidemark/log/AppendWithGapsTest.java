package io.tidemark.log;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.replica.shared.AppendRules;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A producer chooses the offsets of its records, and leaves others without one. */
class AppendWithGapsTest {
    private static final AppendRules RULES = new AppendRules(1 << 20, TimestampType.CREATE_TIME, LogConfig.FOREVER);

    /** A record without a key, value or headers has its offset delta in the fourth of seven bytes. */
    private static final int RECORD_BYTES = 7;

    @TempDir
    Path directory;

    private static DirectBuffer batch(int offsets, int... deltas) {
        final BatchBuilder builder = new BatchBuilder(256);
        for (int i = 0; i < deltas.length; i++) {
            builder.append(1, null, null);
        }
        final int length = builder.build(-1, (short) -1, -1);
        final MutableDirectBuffer bytes = Buffers.wrap(builder.buffer(), 0, length);
        bytes.putInt(BatchDescriptor.LAST_OFFSET_DELTA, offsets - 1, BIG_ENDIAN);
        for (int i = 0; i < deltas.length; i++) {
            bytes.putByte(BatchDescriptor.HEADER_LENGTH + i * RECORD_BYTES + 3, (byte) (2 * deltas[i]));
        }
        builder.restamp(-1, (short) -1, -1);
        return bytes;
    }

    private static long append(Log log, DirectBuffer batch) {
        return log.replica().producers().appendWithGaps(batch, 0, batch.capacity(), 0, RULES);
    }

    @Test
    void shouldKeepGapsBeforeBetweenAndAfterRecords() {
        final long far = Integer.MAX_VALUE;
        try (Log log = Unflushed.open(directory)) {
            assertEquals(0, append(log, batch(10, 2, 3, 7)));
            assertEquals(10, append(log, Buffers.wrap(LostBatch.encodeEmpty(0, far, -1))));
            assertEquals(10 + far, append(log, batch(2, 1)));
        }

        assertEquals(List.of(), Log.verify(directory).problems());
        try (Log log = Log.open(directory)) {
            assertEquals(12 + far, log.logEndOffset());
            assertEquals(
                    List.of(2L, 3L, 7L, 11 + far),
                    log.read(0, 10).stream().map(LogRecord::offset).toList());
        }
    }

    @Test
    void shouldRejectOffsetsThatDoNotRiseWithinTheBatch() {
        try (Log log = Unflushed.open(directory)) {
            for (final DirectBuffer batch :
                    List.of(batch(10, 3, 3), batch(10, 4, 2), batch(10, 2, 10), batch(1, 0, 1))) {
                assertThrows(InvalidBatchException.class, () -> append(log, batch));
            }
            assertEquals(0, log.logEndOffset());
        }
    }

    @Test
    void shouldRejectGapsInAnOrdinaryAppend() {
        try (Log log = Unflushed.open(directory)) {
            for (final DirectBuffer batch : List.of(batch(3, 0, 1), Buffers.wrap(LostBatch.encodeEmpty(0, 1, -1)))) {
                assertThrows(
                        InvalidBatchException.class, () -> log.replica().append(batch, 0, batch.capacity(), 0, RULES));
            }
        }
    }
}
