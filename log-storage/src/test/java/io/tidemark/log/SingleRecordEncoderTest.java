package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.memory.Buffers;
import io.tidemark.log.write.SingleRecordEncoder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SingleRecordEncoderTest {
    @Test
    @Tag("slow")
    void shouldEncodeLikeTheBuilderAtEveryLength() {
        final SingleRecordEncoder encoder = new SingleRecordEncoder();
        final BatchBuilder builder = new BatchBuilder(8192);
        for (int total = 0; total <= SingleRecordEncoder.PAYLOAD_MAX; total++) {
            for (final int keyLength : new int[] {-1, 0, 63, 64, total}) {
                final byte[] key = filled(keyLength);
                final byte[] value = filled(total - Math.max(0, keyLength));
                builder.reset();
                builder.append(total, key, value);
                assertEquals(
                        Buffers.wrap(builder.buffer(), 0, builder.build(-1, (short) -1, -1)),
                        Buffers.wrap(encoder.buffer(), 0, encoder.encode(total, key, value)),
                        "total=" + total + ", keyLength=" + keyLength);
            }
        }
    }

    private static byte @Nullable [] filled(int length) {
        if (length < 0) {
            return null;
        }
        final byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) length);
        return bytes;
    }
}
