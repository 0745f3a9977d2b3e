package io.tidemark.log;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.memory.Buffers;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;

class RecordBatchViewTest {
    @Test
    void shouldShowHeaderChangesMadeAfterWrapping() {
        final BatchBuilder builder = new BatchBuilder(256);
        builder.append(1, null, new byte[10]);
        final MutableDirectBuffer bytes = Buffers.wrap(new byte[builder.build(-1, (short) -1, -1)]);
        bytes.putBytes(0, builder.buffer(), 0, bytes.capacity());
        final RecordBatch batch = new RecordBatch().wrap(bytes, 0, bytes.capacity());

        bytes.putShort(BatchDescriptor.ATTRIBUTES, (short) BatchDescriptor.TIMESTAMP_TYPE_MASK, BIG_ENDIAN);
        bytes.putLong(BatchDescriptor.MAX_TIMESTAMP, 99, BIG_ENDIAN);

        final RecordCursor records = batch.records();
        assertTrue(records.next());
        assertEquals(99, records.timestamp());
    }
}
