package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.tidemark.coordination.Await;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses real sockets. The timeouts are an hour long, and the tests advance the time. */
class InboundLimitsTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
    private static final int MIB = 1 << 20;
    private static final int CLIENTS_MAX = 8;
    private static final MutableDirectBuffer HEADER = Buffers.wrap(new byte[8]);

    private final List<ConnectionProblem> problems = new ArrayList<>();
    private final List<Served> served = new ArrayList<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final RequestMemory memory = new RequestMemory(MIB);
    private final InboundLimits limits = new InboundLimits(
            new ConnectionQuota(CLIENTS_MAX, CLIENTS_MAX),
            memory,
            new RequestMemory(MIB),
            new ReplyMemory(1024 * MIB),
            new InboundLimits.Timeouts(HOUR_NS, HOUR_NS, HOUR_NS),
            (problem, details) -> problems.add(problem));
    private final NettyTransport transport = new NettyTransport("test", 16 * MIB, limits, InetAddress::getAllByName);
    private final int port =
            transport.listen("127.0.0.1", 0, connection -> new Served()).getPort();

    private final class Served extends RecordingHandler {
        boolean pending;

        @Override
        public void onOpen(Connection opened) {
            super.onOpen(opened);
            served.add(this);
        }

        @Override
        public boolean hasPendingRequests() {
            return pending;
        }
    }

    @AfterEach
    void close() throws IOException {
        transport.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        assertEquals(0, memory.usedBytes());
        assertEquals(0, memory.waitingCount());
    }

    @Test
    void shouldRejectLargeFramesAndOtherProtocolsBeforeTheHandshake() throws IOException {
        Served large = open();
        beginFrame(MIB);
        Served http = open();
        write("GET / HTTP/1.1".getBytes(StandardCharsets.US_ASCII));
        until(() -> large.isClosed() && http.isClosed());
        assertEquals(List.of(ConnectionProblem.WRONG_PROTOCOL, ConnectionProblem.WRONG_PROTOCOL), problems);
    }

    @Test
    void shouldAcceptAgainAfterResumingRanOutOfMemory() throws IOException {
        Channel listener = channelOf(open()).parent();
        listener.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void read(ChannelHandlerContext context) {
                context.pipeline().remove(this);
                throw new OutOfMemoryError("injected");
            }
        });
        listener.pipeline().fireExceptionCaught(new IOException("Too many open files"));

        assertFalse(open().isClosed());
        assertEquals(List.of(ConnectionProblem.ACCEPT_FAILED, ConnectionProblem.ACCEPT_FAILED), problems);
    }

    @Test
    void shouldRepeatACloseThatRanOutOfMemory() throws IOException {
        Served client = open();
        assertTrue(client.connection().admit(false));
        channelOf(client).pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void close(ChannelHandlerContext context, ChannelPromise promise) {
                context.pipeline().remove(this);
                throw new OutOfMemoryError("injected");
            }
        });
        client.connection().close();
        assertTrue(client.connection().isOpen());

        until(client::isClosed);
        assertEquals(0, limits.clients().count());
    }

    private static Channel channelOf(Served client) {
        return ((NettyConnection) client.connection()).channel();
    }

    @Test
    void shouldEvictTheOldestSilentConnectionAndTimeOutTheOthers() throws IOException {
        for (int i = 0; i <= InboundGuards.HANDSHAKES_MIN; i++) {
            open();
        }
        until(served.get(0)::isClosed);
        assertEquals(List.of(ConnectionProblem.TOO_MANY_HANDSHAKES), problems);
        pass(HOUR_NS);
        assertTrue(served.stream().allMatch(Served::isClosed));
    }

    @Test
    void shouldStartTheHandshakeTimeoutWithTheFirstBytes() throws IOException {
        Served quiet = open();
        Served late = open();
        pass(HOUR_NS * 3 / 4);
        sendFrame(sockets.get(1), late);
        pass(HOUR_NS / 2);
        assertTrue(quiet.isClosed());
        assertFalse(late.isClosed());
        assertEquals(List.of(), problems);
        pass(HOUR_NS);
        assertEquals(List.of(ConnectionProblem.HANDSHAKE_TIMEOUT), problems);
    }

    @Test
    void shouldEvictAQuietConnectionBeforeAnOlderOneThatBeganItsHandshake() throws IOException {
        for (int i = 0; i < InboundGuards.HANDSHAKES_MIN; i++) {
            open();
        }
        sendFrame(sockets.get(0), served.get(0));
        open();
        until(served.get(1)::isClosed);
        assertFalse(served.get(0).isClosed());
    }

    private void sendFrame(Socket socket, Served receiver) throws IOException {
        socket.getOutputStream()
                .write(ByteBuffer.allocate(16)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(12)
                        .putInt(8)
                        .array());
        until(() -> !receiver.payloads.isEmpty());
    }

    @Test
    void shouldAdmitBrokersWhenClientsAreAtTheLimit() throws IOException {
        for (int i = 0; i < CLIENTS_MAX; i++) {
            admitted(false);
        }
        assertFalse(open().connection().admit(false));
        assertTrue(open().connection().admit(true));
        sockets.get(0).close();
        until(served.get(0)::isClosed);
        assertTrue(open().connection().admit(false));
    }

    @Test
    void shouldLimitEachAddress() {
        ConnectionQuota quota = new ConnectionQuota(3, 1);
        assertTrue(quota.tryAcquire("a"));
        assertFalse(quota.tryAcquire("a"));
        assertTrue(quota.tryAcquire("b"));
        quota.release("a");
        assertTrue(quota.tryAcquire("a"));
    }

    @Test
    void shouldCloseOnlyIdleClients() throws IOException {
        Served idle = admitted(false);
        admitted(true);
        admitted(false).pending = true;
        admitted(false).connection().setReading(false);
        pass(HOUR_NS);
        assertEquals(List.of(idle), served.stream().filter(Served::isClosed).toList());
        assertEquals(List.of(), problems);
    }

    @Test
    void shouldNotCountBackPressureAgainstAnUnfinishedRequest() throws IOException {
        Served producer = admitted(false);
        beginFrame(4 * MIB);
        until(() -> memory.usedBytes() >= 4 * MIB);
        producer.connection().setReading(false);
        pass(HOUR_NS);
        producer.connection().setReading(true);
        pass(HOUR_NS / 4);
        assertFalse(producer.isClosed());

        pass(HOUR_NS);
        assertEquals(List.of(ConnectionProblem.REQUEST_TIMEOUT), problems);
    }

    @Test
    void shouldServeBrokersAndSmallRequestsWhileLargeOnesWait() {
        RequestMemory.Reservation all = memory.reserve(MIB, () -> {});
        memory.addShared(MIB);
        List<Served> large = List.of(send(false, 4 * MIB), send(false, 100_000), send(false, 2 * MIB));
        until(() -> memory.waitingCount() == large.size());
        Served small = send(false, 8000);
        Served broker = send(true, 4 * MIB);
        until(() -> small.payloads.size() == 2 && broker.payloads.size() == 2);
        assertTrue(memory.usedBytes() <= 2 * MIB + 3 * 2 * MemoryAccount.SMALL_FRAME_BYTES);
        memory.release(all);
        until(() -> large.stream().allMatch(each -> each.payloads.size() == 2));
        memory.addShared(-MIB);
    }

    @Test
    void shouldCloseAStalledSenderSoonerIfOthersWaitForItsMemory() throws IOException {
        Served stalled = admitted(false);
        beginFrame(16 * MIB);
        until(() -> memory.usedBytes() >= 16 * MIB);
        pass(HOUR_NS / 10);
        assertFalse(stalled.isClosed());
        Served next = send(false, 2 * MIB);
        until(() -> stalled.isClosed() && next.payloads.size() == 2);
        assertEquals(List.of(ConnectionProblem.REQUEST_TIMEOUT), problems);
    }

    @Test
    void shouldTimeOutAnUnfinishedRequest() throws IOException {
        admitted(false);
        beginFrame(100);
        until(() -> memory.usedBytes() > 0);
        pass(HOUR_NS);
        assertEquals(List.of(ConnectionProblem.REQUEST_TIMEOUT), problems);
    }

    @Test
    void shouldReleaseTheSlicesOfAPeerThatDoesNotRead(@TempDir Path directory) throws IOException {
        NettyConnection stuck = (NettyConnection) admitted(false).connection();
        try (Log log = Log.openSingleWriter(
                directory, LogConfig.builder().segmentBytes(4 * MIB).build())) {
            BatchBuilder builder = new BatchBuilder(MIB);
            builder.append(1, null, new byte[MIB / 2]);
            int length = builder.build(-1, (short) -1, -1);
            log.replica().append(builder.buffer(), 0, length, 0);
            LogSlice[] slices = {new LogSlice()};
            for (int i = 0; i < 200; i++) {
                assertTrue(log.read(0, 1, 1, slices[0]));
                stuck.send(HEADER, 0, 8, slices, 1);
            }
            stuck.flush();
            assertTrue(stuck.sendBuffer().hasWritesInFlight());
            pass(HOUR_NS);
            assertEquals(List.of(ConnectionProblem.REPLY_TIMEOUT), problems);
            assertFalse(stuck.sendBuffer().hasWritesInFlight());
        }
    }

    private Served open() throws IOException {
        int index = served.size();
        sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        until(() -> served.size() > index);
        return served.get(index);
    }

    private Served admitted(boolean isBroker) throws IOException {
        Served handler = open();
        assertTrue(handler.connection().admit(isBroker));
        return handler;
    }

    /** Sends two frames on a new connection. */
    private Served send(boolean isBroker, int bytes) {
        int index = served.size();
        Connection sender = transport.connect("127.0.0.1", port, HOUR_NS, new RecordingHandler());
        until(() -> served.size() > index && sender.isOpen());
        assertTrue(served.get(index).connection().admit(isBroker));
        MutableDirectBuffer payload = Buffers.wrap(new byte[bytes]);
        sender.send(HEADER, 0, 8, payload, 0, bytes);
        sender.send(HEADER, 0, 8, payload, 0, bytes);
        sender.flush();
        return served.get(index);
    }

    private void beginFrame(int length) throws IOException {
        write(ByteBuffer.allocate(4)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(length)
                .array());
    }

    private void write(byte[] bytes) throws IOException {
        sockets.get(sockets.size() - 1).getOutputStream().write(bytes);
    }

    private void pass(long durationNs) {
        InboundGuards guards = Objects.requireNonNull(transport.guards());
        guards.check(durationNs);
        guards.check(durationNs);
        transport.poll();
    }

    private void until(BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> transport.park(1_000_000));
    }
}
