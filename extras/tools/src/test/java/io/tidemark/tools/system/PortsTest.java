package io.tidemark.tools.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.coordination.FreePorts;
import java.net.InetAddress;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PortsTest {
    private static int blockOf(int port) {
        return port - (port - Ports.FIRST_PORT) % Ports.BLOCK_PORTS;
    }

    @Test
    void shouldNotRepeatAPortWhenABlockIsUsedUp() {
        assertEquals(
                Ports.BLOCK_PORTS,
                IntStream.generate(Ports::findFree)
                        .limit(Ports.BLOCK_PORTS)
                        .distinct()
                        .count());
    }

    // The two classes share no state, so they exclude each other as two processes do.
    @Test
    void shouldNotShareABlockWithTheServersOfTests() {
        int ofTools = blockOf(Ports.findFree());
        int ofTests = blockOf(FreePorts.next());

        assertNotEquals(ofTools, ofTests);
        assertFalse(Ports.canBind(InetAddress.getLoopbackAddress(), ofTools));
        assertFalse(Ports.canBind(InetAddress.getLoopbackAddress(), ofTests));
    }

    @Test
    void shouldRejectMorePortsThanABlockHas() {
        assertThrows(IllegalArgumentException.class, () -> Ports.findFree(Ports.BLOCK_PORTS));
    }
}
