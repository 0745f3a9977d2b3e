package io.tidemark.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class RollPolicyTest {
    private static final int MIB = 1 << 20;
    private static final int GIB = 1 << 30;
    private static final long NONE = Long.MAX_VALUE;

    @Test
    void shouldTakeTheSmallestLimitButNoLessThanOneMebibyte() {
        assertEquals(GIB, RollPolicy.segmentBytes(GIB, NONE, NONE, 0));
        assertEquals(25 * MIB, RollPolicy.segmentBytes(GIB, 100 * MIB, GIB, 0));
        assertEquals(4 * MIB, RollPolicy.segmentBytes(GIB, 100 * MIB, 64 * MIB, 0));
        assertEquals(MIB, RollPolicy.segmentBytes(GIB, 0, NONE, 0));
        assertEquals(1024, RollPolicy.segmentBytes(1024, 0, NONE, NONE));
    }

    @Test
    void shouldMakeFewSegmentsForALogThatCannotDelete() {
        int segments = 0;
        for (long bytes = 0; bytes < 100L * GIB; segments++) {
            bytes += RollPolicy.segmentBytes(GIB, 1, NONE, bytes);
        }
        assertTrue(segments < 600, "segments=" + segments);
    }
}
