package io.tidemark.log.format;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.BatchBuilder;
import java.util.EnumSet;
import java.util.Set;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

/** {@link BatchHeader} must accept exactly the headers that {@link BatchValidator} accepts. */
class BatchHeaderTest {
    private static final int START = 3;

    private final BatchHeader header = new BatchHeader();
    private final Set<BatchDefect> seen = EnumSet.noneOf(BatchDefect.class);

    @Test
    void shouldAgreeWithTheValidatorOnEveryChangedByteAndLength() {
        final BatchBuilder builder = new BatchBuilder(256);
        builder.append(1, null, new byte[10]);
        builder.append(2, null, new byte[10]);
        builder.build(7, (short) 1, 5);
        final int length = builder.length();
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[START + length]);
        for (int at = 0; at < BatchDescriptor.HEADER_LENGTH; at++) {
            for (int value = 0; value < 256; value++) {
                bytes.putBytes(START, builder.buffer(), 0, length);
                bytes.putByte(START + at, (byte) value);
                assertAgreement(bytes, length, "at=" + at + ", value=" + value);
            }
        }
        bytes.putBytes(START, builder.buffer(), 0, length);
        for (int available = 0; available <= length; available++) {
            // Any access beyond the available bytes throws.
            assertAgreement(new UnsafeBuffer(bytes, 0, START + available), available, "available=" + available);
        }
        assertEquals(
                EnumSet.of(
                        BatchDefect.NONE,
                        BatchDefect.SHORT_HEADER,
                        BatchDefect.EMPTY,
                        BatchDefect.BAD_LENGTH,
                        BatchDefect.BAD_MAGIC,
                        BatchDefect.BAD_ATTRIBUTES,
                        BatchDefect.BAD_COUNT,
                        BatchDefect.BAD_PRODUCER),
                seen);
    }

    private void assertAgreement(UnsafeBuffer bytes, int available, String input) {
        final BatchDefect defect = BatchValidator.checkHeader(bytes, START, available, Integer.MAX_VALUE);
        seen.add(defect);
        assertEquals(defect == BatchDefect.NONE, header.read(bytes, START, available), input);
        if (defect == BatchDefect.NONE) {
            assertEquals(BatchDescriptor.sizeInBytes(bytes, START), header.size(), input);
            assertEquals(BatchDescriptor.attributes(bytes, START), header.attributes(), input);
            assertEquals(BatchDescriptor.recordCount(bytes, START), header.recordCount(), input);
            assertEquals(
                    bytes.getInt(START + BatchDescriptor.LAST_OFFSET_DELTA, BIG_ENDIAN),
                    header.lastOffsetDelta(),
                    input);
        }
    }
}
