package io.tidemark.log.clean;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;

class KeyMapMemoryTest {
    private static final int LIMIT = 1 << 20;

    @Test
    void shouldLeaveUpToHalfOfItsMemoryToBuffers() {
        final int alone = keysThatFit(0, LIMIT);
        final int withSome = keysThatFit(LIMIT / 4, LIMIT);
        final int withMany = keysThatFit(4 * LIMIT, 4 * LIMIT + LIMIT / 2);
        assertTrue(alone > withSome && withSome > withMany, alone + ", " + withSome + ", " + withMany);
        assertTrue(withMany > alone / 4 && withMany <= alone / 2, alone + ", " + withMany);
    }

    private static int keysThatFit(int bufferBytes, long reservedBytes) {
        final KeyMap map = new KeyMap(LIMIT, 1);
        map.leaveRoomFor(bufferBytes);
        final MutableDirectBuffer key = Buffers.wrap(new byte[100]);
        int count = 0;
        while (map.put(key, 0, key.capacity(), count)) {
            count++;
            key.putInt(0, count);
        }
        assertEquals(reservedBytes, map.reservedBytes());
        return count;
    }
}
