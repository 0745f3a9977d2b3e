package io.tidemark.transport;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.WireFormatException;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NettyTransportTest {
    private static final int FRAME_LENGTH_MAX = 4 << 20;
    private static final long TIMEOUT_NS = DEADLINE.toNanos();

    private final NettyTransport transport = new NettyTransport("test", FRAME_LENGTH_MAX);
    private final List<RecordingHandler> accepted = new ArrayList<>();
    private final RecordingHandler client = new RecordingHandler();
    private final MessageWriter writer = new MessageWriter();

    @AfterEach
    void close() {
        transport.close();
        assertEquals(0, transport.directMemoryBytes());
    }

    private int listen() {
        return transport
                .listen("127.0.0.1", 0, connection -> {
                    RecordingHandler handler = new RecordingHandler();
                    accepted.add(handler);
                    return handler;
                })
                .getPort();
    }

    private Connection connect() {
        Connection connection = transport.connect("127.0.0.1", listen(), TIMEOUT_NS, client);
        until(() -> connection.isOpen() && accepted.size() == 1 && accepted.get(0).connection != null);
        return connection;
    }

    private void until(BooleanSupplier condition) {
        Await.until(
                () -> "the transport; client events=" + client.events,
                condition,
                () -> transport.park(TimeUnit.MILLISECONDS.toNanos(10)));
    }

    private int header(long correlationId) {
        writer.produceRequest().correlationId(correlationId);
        return writer.length();
    }

    // Frames of any size arrive in order and unchanged; nothing is sent before the flush.
    @Test
    void shouldCarryFramesInOrder() {
        long seed = 42;
        System.out.println("NettyTransportTest seed=" + seed + "; replay: run shouldCarryFramesInOrder");
        SplittableRandom random = new SplittableRandom(seed);
        Connection connection = connect();
        List<byte[]> sent = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            byte[] payload = new byte[random.nextInt(10) == 0 ? random.nextInt(1 << 20) : random.nextInt(300)];
            random.nextBytes(payload);
            sent.add(payload);
            connection.send(writer.buffer(), 0, header(i), Buffers.wrap(payload), 0, payload.length);
            if (random.nextInt(5) == 0) {
                connection.flush();
                transport.poll();
            }
        }
        connection.flush();
        RecordingHandler peer = accepted.get(0);
        until(() -> peer.payloads.size() == sent.size());
        for (int i = 0; i < sent.size(); i++) {
            assertArrayEquals(sent.get(i), peer.payloads.get(i), "frame=" + i);
        }
        assertTrue(peer.reads > 0);
    }

    // Sizes lie around the capacity of the connection's own read buffer, and reading pauses at random.
    @Test
    void shouldCarryLargeRepliesInOrder() {
        long seed = 43;
        System.out.println("NettyTransportTest seed=" + seed + "; replay: run shouldCarryLargeRepliesInOrder");
        SplittableRandom random = new SplittableRandom(seed);
        Connection connection = connect();
        Connection peer = accepted.get(0).connection();
        int filling = ReplyBuffer.CAPACITY - 2 * Integer.BYTES - header(0);
        int[] sizes = {0, 100, 70_000, 600_000, filling - 1, filling, filling + 1, 2 * filling};
        List<byte[]> sent = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            byte[] payload = new byte[sizes[random.nextInt(sizes.length)]];
            random.nextBytes(payload);
            sent.add(payload);
            peer.send(writer.buffer(), 0, header(i), Buffers.wrap(payload), 0, payload.length);
            peer.flush();
            connection.setReading(random.nextInt(3) > 0);
            transport.poll();
        }
        connection.setReading(true);
        until(() -> client.payloads.size() == sent.size());

        for (int i = 0; i < sent.size(); i++) {
            assertArrayEquals(sent.get(i), client.payloads.get(i), "frame=" + i);
        }
    }

    // One side's replies reach the other; a frame may have no payload.
    @Test
    void shouldCarryFramesBothWays() {
        Connection connection = connect();
        connection.send(writer.buffer(), 0, header(1));
        connection.flush();
        RecordingHandler peer = accepted.get(0);
        until(() -> peer.payloads.size() == 1);
        peer.connection().send(writer.buffer(), 0, header(2));
        transport.poll();
        assertEquals(0, client.payloads.size());
        peer.connection().flush();
        until(() -> client.payloads.size() == 1);
        assertEquals(0, client.payloads.get(0).length);
    }

    // Each side is notified once, with no cause.
    @Test
    void shouldNotifyBothSidesOfAClose() {
        Connection connection = connect();
        connection.close();
        until(() -> client.isClosed() && accepted.get(0).isClosed());
        connection.close();
        transport.poll();
        assertEquals(List.of("open", "closed"), client.events);
        assertEquals(List.of("open", "closed"), accepted.get(0).events);
        assertNull(client.cause);
        assertNull(accepted.get(0).cause);
        connection.send(writer.buffer(), 0, header(1));
        connection.flush();
    }

    // The handler receives only the close, with a ConnectionRefusedException.
    @Test
    void shouldReportARefusedConnection() throws IOException {
        int port;
        // A port that is bound but does not listen refuses connections, and no other test can take it.
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            port = reserved.getLocalPort();
            transport.connect("127.0.0.1", port, TIMEOUT_NS, client);
            until(client::isClosed);
        }
        assertEquals(List.of("closed"), client.events);
        Throwable cause = assertInstanceOf(ConnectionRefusedException.class, client.cause);
        assertEquals("connection refused: address=127.0.0.1:" + port, cause.getMessage());
    }

    // The text that an operator sees when the port is taken.
    @Test
    void shouldNameThePortInUse() {
        int port = listen();
        TransportException failure =
                assertThrows(TransportException.class, () -> transport.listen("127.0.0.1", port, connection -> client));
        String text = String.valueOf(failure.getMessage());
        assertTrue(text.startsWith("cannot listen: address=127.0.0.1:" + port + ", cause="), text);
        assertTrue(text.endsWith("; port in use: stop the process that listens there, or give another port"), text);
    }

    // Malformed bytes close the connection with a cause.
    @Test
    void shouldCloseAConnectionThatSendsNoFrames() throws IOException {
        int port = listen();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            OutputStream out = socket.getOutputStream();
            out.write("GET / HTTP/1.1\r\n\r\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
            out.flush();
            until(() -> !accepted.isEmpty() && accepted.get(0).isClosed());
            assertInstanceOf(WireFormatException.class, accepted.get(0).cause);
            assertTrue(String.valueOf(accepted.get(0).cause).contains("frame length out of range"));
        }
    }

    // A frame at the limit is sent; a larger one is rejected before anything is written.
    @Test
    void shouldEnforceTheFrameLimitWhenSending() {
        Connection connection = connect();
        int headerLength = header(1);
        int most = FRAME_LENGTH_MAX - 4 - headerLength;
        MutableDirectBuffer payload = Buffers.wrap(new byte[most + 1]);
        assertThrows(
                TransportException.class,
                () -> connection.send(writer.buffer(), 0, headerLength, payload, 0, most + 1));
        connection.send(writer.buffer(), 0, headerLength, payload, 0, most);
        connection.flush();
        until(() -> accepted.get(0).payloads.size() == 1);
        assertEquals(most, accepted.get(0).payloads.get(0).length);
    }

    // A peer that does not read fills the send buffer: isWritable turns false, then true again when it reads.
    @Test
    void shouldShowBackPressureAndItsEnd() {
        Connection connection = connect();
        Connection peer = accepted.get(0).connection();
        peer.setReading(false);
        byte[] payload = new byte[100_000];
        int sent = 0;
        while (connection.isWritable()) {
            connection.send(writer.buffer(), 0, header(sent), Buffers.wrap(payload), 0, payload.length);
            connection.flush();
            sent++;
            transport.poll();
            assertTrue(sent < 10_000, "never full");
        }
        transport.poll();
        assertTrue(accepted.get(0).payloads.size() <= 2 + ReceiveBuffer.CAPACITY / payload.length);
        int expected = sent;
        peer.setReading(true);
        until(() -> accepted.get(0).payloads.size() == expected);
        assertTrue(connection.isWritable());
        assertTrue(client.events.contains("writable"), () -> "events=" + client.events);
    }

    // Frames that were already read are held back too.
    @Test
    void shouldDeliverNothingWhileReadingIsOff() {
        Connection connection = connect();
        RecordingHandler peer = accepted.get(0);
        List<Integer> seen = new ArrayList<>();
        RecordingHandler pausing = new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                super.onFrame(from, frame);
                seen.add(frame.payloadLength());
                from.setReading(false);
            }
        };
        ((NettyConnection) peer.connection()).handler(pausing);
        for (int i = 0; i < 5; i++) {
            connection.send(writer.buffer(), 0, header(i), Buffers.wrap(new byte[i]), 0, i);
        }
        connection.flush();
        for (int i = 1; i <= 5; i++) {
            int count = i;
            until(() -> seen.size() == count);
            transport.poll();
            transport.poll();
            assertEquals(count, seen.size());
            peer.connection().setReading(true);
        }
        assertEquals(List.of(0, 1, 2, 3, 4), seen);
    }

    // A wake-up that comes before the wait is not lost, even if a poll came between; a later wait waits.
    @Test
    void shouldKeepAWakeUpUntilTheNextPark() {
        transport.park(1);
        transport.wakeUp();
        transport.wakeUp();
        transport.poll();
        long start = System.nanoTime();
        transport.park(TIMEOUT_NS);
        assertTrue(System.nanoTime() - start < TIMEOUT_NS / 2);
        start = System.nanoTime();
        transport.park(TimeUnit.MILLISECONDS.toNanos(50));
        assertTrue(System.nanoTime() - start >= TimeUnit.MILLISECONDS.toNanos(40));
    }

    // 20 000 hand-overs from another thread, each followed by a wake-up: a lost one would wait for the whole time-out.
    @Test
    void shouldNotLoseAWakeUpFromAnotherThread() throws InterruptedException {
        int rounds = 20_000;
        java.util.concurrent.atomic.AtomicInteger published = new java.util.concurrent.atomic.AtomicInteger();
        java.util.concurrent.atomic.AtomicInteger seen = new java.util.concurrent.atomic.AtomicInteger();
        Thread other = new Thread(() -> {
            for (int i = 1; i <= rounds; i++) {
                published.lazySet(i);
                transport.wakeUp();
                while (seen.get() < i && !Thread.currentThread().isInterrupted()) {
                    Thread.onSpinWait();
                }
            }
        });
        other.start();
        long longestNs = 0;
        while (seen.get() < rounds) {
            seen.set(published.get());
            long start = System.nanoTime();
            if (seen.get() < rounds) {
                transport.park(TIMEOUT_NS);
            }
            longestNs = Math.max(longestNs, System.nanoTime() - start);
        }
        other.join();
        assertTrue(longestNs < TIMEOUT_NS / 2, "longestNs=" + longestNs);
    }

    // The exception must reach the owner, whose state may be inconsistent.
    @Test
    void shouldThrowWhatAHandlerThrew() {
        connect();
        IllegalStateException broken = new IllegalStateException("broken");
        ((NettyConnection) client.connection()).handler(new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                throw broken;
            }
        });
        accepted.get(0).connection().send(writer.buffer(), 0, header(1));
        accepted.get(0).connection().flush();
        IllegalStateException thrown = assertThrows(
                IllegalStateException.class, () -> until(() -> accepted.get(0).isClosed()));
        assertSame(broken, thrown);
    }

    /** Hands each connection over as its first frame comes. */
    private RecordingHandler handingOver(Transport target, RecordingHandler next) {
        return new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                super.onFrame(from, frame);
                from.handOver(frame, target, connection -> next);
            }
        };
    }

    // The new transport receives the current frame and all later ones.
    @Test
    void shouldHandAConnectionOverToAnotherThread() throws InterruptedException {
        RecordingHandler next = new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                super.onFrame(from, frame);
                from.send(frame.buffer(), frame.headerIndex(), frame.headerLength());
                from.flush();
            }
        };
        CompletableFuture<NettyTransport> other = new CompletableFuture<>();
        java.util.concurrent.atomic.AtomicBoolean isOver = new java.util.concurrent.atomic.AtomicBoolean();
        java.util.concurrent.atomic.AtomicLong left = new java.util.concurrent.atomic.AtomicLong(-1);
        Thread owner = new Thread(() -> {
            NettyTransport opened = new NettyTransport("other", FRAME_LENGTH_MAX);
            other.complete(opened);
            while (!isOver.get()) {
                opened.park(TIMEOUT_NS);
            }
            opened.close();
            left.set(opened.directMemoryBytes());
        });
        owner.start();
        NettyTransport taker = other.join();
        RecordingHandler first = handingOver(taker, next);
        int port = transport.listen("127.0.0.1", 0, accepting -> first).getPort();
        Connection connection = transport.connect("127.0.0.1", port, TIMEOUT_NS, client);
        until(connection::isOpen);
        int frames = 200;
        for (int i = 0; i < frames; i++) {
            connection.send(writer.buffer(), 0, header(i), Buffers.wrap(new byte[5_000]), 0, 5_000);
            if (i % 20 == 0) {
                connection.flush();
                transport.poll();
            }
        }
        connection.flush();
        until(() -> client.payloads.size() == frames && first.isClosed());
        assertEquals(1, first.payloads.size());
        assertNull(first.cause);
        connection.close();
        until(client::isClosed);
        isOver.set(true);
        taker.wakeUp();
        owner.join();
        assertEquals(0, left.get());
        assertEquals(frames, next.payloads.size());
        assertEquals(List.of("open", "closed"), next.events);
    }

    // The target transport is already closed; the peer must not be left waiting.
    @Test
    void shouldCloseAConnectionHandedToAClosedTransport() {
        NettyTransport gone = new NettyTransport("gone", FRAME_LENGTH_MAX);
        gone.close();
        RecordingHandler first = handingOver(gone, new RecordingHandler());
        int port = transport.listen("127.0.0.1", 0, accepting -> first).getPort();
        Connection connection = transport.connect("127.0.0.1", port, TIMEOUT_NS, client);
        until(connection::isOpen);
        connection.send(writer.buffer(), 0, header(1));
        connection.flush();
        until(() -> client.isClosed() && first.isClosed());
    }

    @Test
    void shouldRejectAnotherThread() throws InterruptedException {
        List<Throwable> thrown = new ArrayList<>();
        CountDownLatch done = new CountDownLatch(1);
        Thread other = new Thread(() -> {
            try {
                transport.poll();
            } catch (IllegalStateException e) {
                thrown.add(e);
            } finally {
                done.countDown();
            }
        });
        other.start();
        done.await();
        other.join();
        assertEquals(1, thrown.size());
    }

    // Open, use, close, many times: no thread, no descriptor and no direct memory is left.
    @Test
    void shouldReleaseAllResourcesOnClose() {
        openUseClose();
        Set<Thread> threads = Thread.getAllStackTraces().keySet();
        int descriptors = descriptors();
        for (int i = 0; i < 20; i++) {
            openUseClose();
        }
        // Threads and descriptors of earlier tests may end meanwhile, and the JVM opens files briefly.
        assertEquals(
                List.of(),
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> !threads.contains(thread))
                        .toList());
        until(() -> descriptors() <= descriptors);
    }

    private void openUseClose() {
        NettyTransport other = new NettyTransport("other", FRAME_LENGTH_MAX);
        RecordingHandler server = new RecordingHandler();
        InetSocketAddress address = other.listen("127.0.0.1", 0, connection -> server);
        RecordingHandler mine = new RecordingHandler();
        other.connect("127.0.0.1", address.getPort(), TIMEOUT_NS, mine);
        while (mine.connection == null || server.connection == null) {
            other.park(TIMEOUT_NS);
        }
        mine.connection().send(writer.buffer(), 0, header(1), Buffers.wrap(new byte[300_000]), 0, 300_000);
        mine.connection().flush();
        other.poll();
        other.close();
        other.close();
        other.wakeUp();
        assertEquals(0, other.directMemoryBytes());
        assertEquals("closed", mine.events.get(mine.events.size() - 1));
        assertFalse(mine.connection().isOpen());
        assertTrue(server.isClosed());
    }

    private static int descriptors() {
        String[] names = new File("/proc/self/fd").list();
        return names == null ? 0 : (int) Arrays.stream(names).count();
    }
}
