package io.tidemark.log.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class DeliveredTest {
    private static final int OFFSETS = 7;

    // Every sequence of three ranges, including empty, adjacent and overlapping ones.
    @Test
    void shouldAgreeWithASetOfOffsets() {
        final int ranges = OFFSETS * OFFSETS;
        for (int sequence = 0; sequence < ranges * ranges * ranges; sequence++) {
            final Delivered delivered = new Delivered(1);
            final BitSet model = new BitSet();
            model.set(0);
            for (int i = 0, rest = sequence; i < 3; i++, rest /= ranges) {
                final int from = rest % OFFSETS;
                final int to = Math.max(from, rest % ranges / OFFSETS);
                delivered.add(from, to);
                model.set(from, to);
            }
            assertEquals(model.nextClearBit(0), delivered.position());
            for (int offset = 0; offset < OFFSETS; offset++) {
                assertEquals(model.nextClearBit(offset), delivered.firstOpen(offset));
                assertEquals(
                        OFFSETS - offset - model.get(offset, OFFSETS).cardinality(),
                        delivered.countOpen(offset, OFFSETS));
            }
        }
    }
}
