package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.memory.Buffers;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.security.internal.TlsEngines;
import io.tidemark.testing.Sampled;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replies on a real socket whose read buffer changes size. */
@Tag("slow")
class ReservedRepliesTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
    private static final int MIB = 1 << 20;

    private final ReplyMemory budget = new ReplyMemory(80 * MIB);
    private final RecordingHandler leader = new RecordingHandler();
    private final RecordingHandler follower = new RecordingHandler();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Sampled
    void shouldDeliverRepliesWhileTheBufferGrowsAndShrinks(boolean isTls, @TempDir Path directory) {
        InboundLimits limits = new InboundLimits(
                new ConnectionQuota(1, 1),
                new RequestMemory(MIB),
                new RequestMemory(MIB),
                budget,
                new InboundLimits.Timeouts(HOUR_NS, HOUR_NS, HOUR_NS),
                (problem, details) -> {});
        TlsEngines tls = isTls
                ? TlsEngines.ofBroker(
                        DevelopmentCa.create(directory).config("broker").build())
                : TlsEngines.none();
        NettyTransport transport =
                (NettyTransport) NettyTransport.factory(limits, tls).open("test");
        try (transport) {
            int port = transport.listen("127.0.0.1", 0, accepted -> leader).getPort();
            transport.connect("127.0.0.1", port, HOUR_NS, follower);
            until(transport, () -> leader.connection != null && follower.connection != null);
            assertTrue(leader.connection().admit(true));

            exchange(transport, 2 * MIB, 2 * MIB);
            exchange(transport, MIB, MIB);
            assertEquals(0, budget.usedBytes());
            exchange(transport, 8 * MIB, 8 * MIB);
            assertEquals(7 * MIB, budget.usedBytes());
            // A single batch may exceed what was requested.
            exchange(transport, 2 * MIB, 3 * MIB);
            assertEquals(MIB, budget.usedBytes());
        }
        assertEquals(0, budget.usedBytes());
        assertEquals(0, transport.directMemoryBytes());
    }

    private void exchange(Transport transport, int reservedBytes, int payloadBytes) {
        Connection connection = follower.connection();
        assertEquals(reservedBytes, connection.reserveReply(reservedBytes));
        byte[] payload = new byte[payloadBytes];
        new SplittableRandom(payloadBytes).nextBytes(payload);
        leader.connection().send(Buffers.wrap(new byte[8]), 0, 8, Buffers.wrap(payload), 0, payloadBytes);
        leader.connection().flush();
        until(transport, () -> {
            if (connection.hasPartialFrame()) {
                // This must not drop what has arrived.
                connection.reserveReply(reservedBytes == 8 * MIB ? MIB : reservedBytes);
            }
            return !follower.payloads.isEmpty();
        });
        assertArrayEquals(payload, follower.payloads.remove(0));
        assertFalse(connection.hasPartialFrame());
    }

    private static void until(Transport transport, BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> transport.park(200_000));
    }
}
