package io.tidemark.log.format;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import java.util.SplittableRandom;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The fast path must agree with the general parser on valid and corrupt records. */
class RecordFieldsTest {
    private static final long SEED = 20;
    private static final int RECORDS = 200_000;
    private static final int START = 3;
    private static final int[] NUMBERS = {-65, -2, -1, -1, 0, 0, 1, 5, 57, 63, 64, 100, 8184, 8191, 8192};

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final MutableDirectBuffer bytes = Buffers.wrap(new byte[20_000]);
    private final MutableDirectBuffer body = Buffers.wrap(new byte[20_000]);

    @Test
    @Tag("slow")
    void shouldAgreeWithTheGeneralParser() {
        final RecordFields fast = new RecordFields();
        final RecordFields general = new RecordFields();
        int valid = 0;
        for (int i = 0; i < RECORDS; i++) {
            final int end = writeRecord();
            if (random.nextBoolean()) {
                bytes.putByte(random.nextBoolean() ? end - 1 : START + random.nextInt(10), (byte) random.nextInt());
            }
            final int limit = end + random.nextInt(-1, 3);
            // Any access beyond the limit throws.
            final MutableDirectBuffer input = Buffers.wrap(bytes, 0, limit);
            final int expected = general.readAny(input, START, limit, 0, 8190);
            assertArrayEquals(
                    fields(general, expected),
                    fields(fast, fast.read(input, START, limit, 0, 8190)),
                    "seed=" + SEED + ", record=" + i);
            valid += expected > 0 ? 1 : 0;
        }
        assertTrue(valid > RECORDS / 10, "valid=" + valid);
    }

    private int writeRecord() {
        int at = Varint.putInt(body, Varint.putInt(body, 1, number()), number());
        at = writeField(writeField(at, number()), number());
        at = random.nextInt(4) == 0
                ? writeField(writeField(Varint.putInt(body, at, 1), 1), 0)
                : Varint.putInt(body, at, 0);
        final int start = Varint.putInt(bytes, START, at);
        bytes.putBytes(start, body, 0, at);
        return start + at;
    }

    private int writeField(int at, int length) {
        // A negative length gets as many bytes as a parser that ignored the sign would skip.
        return Varint.putInt(body, at, length) + Math.max(length, -length - 1);
    }

    private int number() {
        return NUMBERS[random.nextInt(NUMBERS.length)];
    }

    private static long[] fields(RecordFields record, int result) {
        return result < 0
                ? new long[] {result}
                : new long[] {
                    result,
                    record.timestampDelta(),
                    record.offsetDelta(),
                    record.keyOffset(),
                    record.keyLength(),
                    record.valueOffset(),
                    record.valueLength(),
                    record.headersOffset(),
                    record.headersCount()
                };
    }
}
