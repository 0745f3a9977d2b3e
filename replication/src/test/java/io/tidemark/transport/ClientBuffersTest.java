package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.tidemark.coordination.Await;
import io.tidemark.log.memory.Buffers;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** The direct memory of a client's transport follows its traffic. */
class ClientBuffersTest {
    private static final int MIB = 1 << 20;
    private static final int IDLE_BYTES = 6 * 1024;

    private final RecordingHandler server = new RecordingHandler();
    private final RecordingHandler client = new RecordingHandler();

    @Test
    void shouldGrowForLargeFramesAndShrinkAfterThem() {
        try (NettyTransport transport = connected()) {
            for (int round = 0; round < 6; round++) {
                reply(transport, 100, () -> {});
                assertEquals(IDLE_BYTES, transport.directMemoryBytes());

                reply(transport, MIB, () -> {});
                assertTrue(transport.directMemoryBytes() > ReceiveBuffer.CAPACITY + ReplyBuffer.CAPACITY);

                shrink(transport);
                assertEquals(IDLE_BYTES, transport.directMemoryBytes());
            }
        }
    }

    @Test
    void shouldKeepItsBuffersUnderLoad() {
        try (NettyTransport transport = connected()) {
            reply(transport, MIB, () -> {});
            long heldBytes = transport.directMemoryBytes();

            transport.shrinkIfLightlyUsed();

            assertEquals(heldBytes, transport.directMemoryBytes());
        }
    }

    @Test
    void shouldKeepAPartialReplyWhenItShrinks() {
        try (NettyTransport transport = connected()) {
            reply(transport, MIB, () -> {});
            reply(transport, 8 * MIB, () -> shrink(transport));
        }
    }

    @Test
    void shouldLeaveTheLastQuarterOfDirectMemoryToTheApplication() {
        AtomicLong usedBytes = new AtomicLong(96 * MIB);
        HostMemory host = new HostMemory(128 * MIB, 128 * MIB, usedBytes::get);
        ReceiveBuffer buffer = new ReceiveBuffer(UnpooledByteBufAllocator.DEFAULT, 4096, host::mayEnlargeReads);
        assertEquals(4096, fill(buffer));
        assertEquals(4096, fill(buffer));

        usedBytes.set(95 * MIB);

        assertEquals(16_384, fill(buffer));
        buffer.release();
    }

    private static int fill(ReceiveBuffer buffer) {
        ByteBuf bytes = buffer.lend(ReceiveBuffer.CAPACITY);
        int length = bytes.writableBytes();
        bytes.writeZero(length).release();
        return length;
    }

    /** The second call sees no traffic. */
    private static void shrink(NettyTransport transport) {
        transport.shrinkIfLightlyUsed();
        transport.shrinkIfLightlyUsed();
    }

    private NettyTransport connected() {
        NettyTransport transport = new NettyTransport("test", 16 * MIB);
        int port = transport.listen("127.0.0.1", 0, accepted -> server).getPort();
        transport.connect("127.0.0.1", port, Await.DEADLINE.toNanos(), client);
        until(transport, () -> server.connection != null && client.connection != null);
        return transport;
    }

    private void reply(Transport transport, int bytes, Runnable betweenReads) {
        byte[] payload = new byte[bytes];
        new SplittableRandom(bytes).nextBytes(payload);
        server.connection().send(Buffers.wrap(new byte[8]), 0, 8, Buffers.wrap(payload), 0, bytes);
        server.connection().flush();
        until(transport, () -> {
            betweenReads.run();
            return !client.payloads.isEmpty();
        });
        assertArrayEquals(payload, client.payloads.remove(0));
    }

    private static void until(Transport transport, BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> transport.park(200_000));
    }
}
