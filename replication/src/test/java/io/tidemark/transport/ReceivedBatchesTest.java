package io.tidemark.transport;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.memory.Buffers;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;

class ReceivedBatchesTest {
    private static final int SIZE = 61;
    private static final int OFFSETS = 3;
    private static final int EPOCH_AT = 12;
    private static final int SEQUENCE_AT = 53;

    private final RecordBatch batch = new RecordBatch();
    private ReceivedBatches received = new ReceivedBatches(true);

    private static MutableDirectBuffer reply(long... baseOffsets) {
        MutableDirectBuffer reply = Buffers.wrap(new byte[SIZE * baseOffsets.length]);
        for (int i = 0; i < baseOffsets.length; i++) {
            reply.putBytes(i * SIZE, LostBatch.encode(baseOffsets[i], baseOffsets[i] + OFFSETS, 0));
        }
        return reply;
    }

    private int usable(MutableDirectBuffer reply, long fetchOffset, long endOffset) {
        return received.usableBytes(batch, reply, 0, reply.capacity(), fetchOffset, endOffset) / SIZE;
    }

    private int usable(MutableDirectBuffer reply, long fetchOffset) {
        return usable(reply, fetchOffset, ReceivedBatches.UNBOUNDED);
    }

    @Test
    void shouldNeverUseABatchWithAChangedBaseOffset() {
        for (int count = 1; count <= 4; count++) {
            for (int changed = 0; changed < count; changed++) {
                for (int bit = 0; bit < Long.SIZE; bit++) {
                    MutableDirectBuffer reply = Buffers.wrap(reply(13, 16, 19, 22), 0, count * SIZE);
                    reply.putLong(changed * SIZE, reply.getLong(changed * SIZE, BIG_ENDIAN) ^ (1L << bit), BIG_ENDIAN);
                    received = new ReceivedBatches(true);
                    int usable;
                    try {
                        usable = usable(reply, 13);
                    } catch (InvalidBatchException e) {
                        usable = 0;
                    }
                    assertEquals(changed, usable, "count=" + count + ", bit=" + bit);
                }
            }
        }
    }

    @Test
    void shouldUseABatchAfterAGapOnceItIsConfirmed() {
        assertEquals(4, usable(reply(5, 20, 40, 43), 0));
        assertEquals(1, usable(reply(50, 60), 46));
        assertEquals(1, usable(reply(60), 53));
        assertEquals(0, usable(reply(70), 63));
        assertEquals(1, usable(reply(70), 63));
    }

    @Test
    void shouldUseABatchThatContainsTheFetchOffsetOnceItIsConfirmed() {
        assertEquals(2, usable(reply(0, 3), 1));
        assertEquals(0, usable(reply(0, 10, 13), 1));
        assertEquals(1, usable(reply(0, 10, 13), 1));
    }

    @Test
    void shouldRejectARepeatedOverlap() {
        assertEquals(0, usable(reply(4), 0));
        assertThrows(InvalidBatchException.class, () -> usable(reply(4, 3), 0));
    }

    @Test
    void shouldRejectABatchBeyondTheEndOffset() {
        assertEquals(1, usable(reply(0), 0, OFFSETS));
        assertThrows(InvalidBatchException.class, () -> usable(reply(0), 0, OFFSETS - 1));
    }

    @Test
    void shouldHoldBackABatchWhoseEpochMayHaveBeenRaised() {
        MutableDirectBuffer reply = reply(0, 3, 6);
        reply.putInt(SIZE + EPOCH_AT, 1, BIG_ENDIAN);
        assertEquals(1, usable(reply, 0));
        assertEquals(1, usable(Buffers.wrap(reply, 0, 2 * SIZE), 0));
        reply.putInt(2 * SIZE + EPOCH_AT, 1, BIG_ENDIAN);
        assertEquals(3, usable(reply, 0));
    }

    @Test
    void shouldRecognizeTheBatchThatSalvageStores() {
        MutableDirectBuffer reply = reply(0);
        assertTrue(batch.wrap(reply, 0, SIZE).isLost());
        reply.putInt(SEQUENCE_AT, -1);
        assertFalse(batch.wrap(reply, 0, SIZE).isLost());
    }
}
