package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.log.memory.Buffers;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.security.internal.TlsEngines;
import io.tidemark.testing.Sampled;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The memory of real sockets whose peers do not read. */
class UnreadRepliesTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);
    private static final int MIB = 1 << 20;
    private static final DirectBuffer HEADER = Buffers.wrap(new byte[8]);
    private static final DirectBuffer PAYLOAD = Buffers.wrap(new byte[MIB]);

    private final RequestMemory requests = new RequestMemory(64 * MIB);
    private final ReplyMemory budget = new ReplyMemory(MIB);
    private final List<ConnectionProblem> problems = new ArrayList<>();
    private final List<RecordingHandler> served = new ArrayList<>();
    private final List<RecordingHandler> clients = new ArrayList<>();
    private NettyTransport server;
    private NettyTransport peers;
    private int port;
    private boolean pausesAtEachFrame;

    @TempDir
    Path directory;

    private void listen(boolean isTls) {
        DevelopmentCa ca = isTls ? DevelopmentCa.create(directory) : null;
        InboundLimits limits = new InboundLimits(
                new ConnectionQuota(100, 100),
                requests,
                new RequestMemory(MIB),
                budget,
                new InboundLimits.Timeouts(HOUR_NS, HOUR_NS, HOUR_NS),
                (problem, details) -> problems.add(problem));
        TlsEngines accepting = ca == null
                ? TlsEngines.none()
                : TlsEngines.ofBroker(ca.config("broker").build());
        TlsEngines connecting = ca == null
                ? TlsEngines.none()
                : TlsEngines.ofClient(ca.config("alice").build());
        server = (NettyTransport) NettyTransport.factory(limits, accepting).open("server");
        peers = (NettyTransport) NettyTransport.factory(connecting).open("peers");
        port = server.listen("127.0.0.1", 0, connection -> {
                    served.add(new RecordingHandler() {
                        @Override
                        public void onFrame(Connection from, Frame frame) {
                            super.onFrame(from, frame);
                            from.setReading(!pausesAtEachFrame);
                        }
                    });
                    return served.get(served.size() - 1);
                })
                .getPort();
    }

    @AfterEach
    void close() {
        server.close();
        peers.close();
        assertEquals(0, budget.usedBytes());
        assertEquals(0, server.directMemoryBytes());
    }

    /** Returns the broker's end of a new connection whose peer does not read. */
    private Connection stalled(boolean isBroker) {
        RecordingHandler client = new RecordingHandler();
        int index = clients.size();
        clients.add(client);
        peers.connect("127.0.0.1", port, HOUR_NS, client);
        until(() -> client.connection != null && served.size() > index && served.get(index).connection != null);
        client.connection().setReading(false);
        assertTrue(served.get(index).connection().admit(isBroker));
        return served.get(index).connection();
    }

    /** Sends until the connection is not writable, and returns the number of frames. */
    private static int fill(Connection connection, int bytes) {
        int frames = 0;
        do {
            connection.send(HEADER, 0, 8, PAYLOAD, 0, bytes);
            connection.flush();
            frames++;
        } while (connection.isWritable());
        return frames;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    @Sampled
    void shouldKeepManyStalledConnectionsWithinTheBudgetAndDeliverLater(boolean isTls) {
        listen(isTls);
        List<Integer> sent = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            sent.add(fill(stalled(false), 3000));
        }
        assertEquals(List.of(), problems);
        assertTrue(server.directMemoryBytes() < MIB + ReceiveBuffer.CAPACITY, () -> "" + server.directMemoryBytes());

        for (int i = 0; i < clients.size(); i++) {
            RecordingHandler client = clients.get(i);
            Connection connection = served.get(i).connection();
            int frames = sent.get(i);
            client.connection().setReading(true);
            until(() -> client.payloads.size() == frames && connection.isWritable());
            client.payloads.clear();
        }
        until(() -> budget.usedBytes() == 0);
    }

    @Test
    void shouldPackTheSmallRepliesOfAFullSocketAndFreeThePoolLater() {
        listen(false);
        Connection broker = stalled(true);
        int frames = fill(broker, 1000);
        assertEquals(0, budget.usedBytes());
        assertTrue(server.directMemoryBytes() < 3 * MIB, () -> "" + server.directMemoryBytes());
        clients.get(0).connection().setReading(true);
        until(() -> clients.get(0).payloads.size() == frames);
        until(() -> server.directMemoryBytes() <= ReceiveBuffer.CAPACITY + 2 * ChunkPool.CHUNK_BYTES);
    }

    @Test
    void shouldEvictOnlyTheLargestHoldersWithinOneCycle() {
        listen(false);
        Connection bystander = stalled(false);
        Connection broker = stalled(true);
        List<Connection> greedy = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            greedy.add(stalled(false));
        }
        for (Connection connection : greedy) {
            fill(connection, 200_000);
            assertTrue(server.directMemoryBytes() < 3 * MIB, () -> "" + server.directMemoryBytes());
        }
        assertTrue(problems.contains(ConnectionProblem.MEMORY_EXCEEDED));
        assertEquals(greedy.stream().filter(each -> !each.isOpen()).count(), budget.rejections());
        assertTrue(bystander.isWritable());
        assertTrue(broker.isWritable());
    }

    @Test
    void shouldNotReadMoreWhileItHoldsFramesOfAnEarlierRead() {
        listen(false);
        pausesAtEachFrame = true;
        Connection connection = stalled(false);
        fill(clients.get(0).connection(), 1000);
        for (int frames = 1; frames <= 600; frames++) {
            int wanted = frames;
            connection.setReading(true);
            until(() -> served.get(0).payloads.size() >= wanted);
            assertTrue(requests.usedBytes() <= 2 * ReceiveBuffer.CAPACITY, () -> "" + requests.usedBytes());
        }
    }

    @Test
    void shouldCloseOnlyTheConnectionWhoseSendRunsOutOfMemory() {
        listen(false);
        Connection failing = stalled(false);
        Connection other = stalled(false);
        OutOfMemoryError failure = new OutOfMemoryError("injected");
        DirectBuffer payload = (DirectBuffer) Proxy.newProxyInstance(
                DirectBuffer.class.getClassLoader(), new Class<?>[] {DirectBuffer.class}, (proxy, method, args) -> {
                    if (method.getName().equals("getBytes")) {
                        throw failure;
                    }
                    return method.invoke(PAYLOAD, args);
                });
        failing.send(HEADER, 0, 8, payload, 0, 10);
        assertFalse(failing.isOpen());
        until(served.get(0)::isClosed);
        assertSame(failure, served.get(0).cause);
        assertEquals(List.of(ConnectionProblem.OUT_OF_MEMORY), problems);
        assertTrue(other.isWritable());
    }

    @Test
    void shouldNotifyTheOwnerWhenAHandlerRunsOutOfMemory() {
        listen(false);
        OutOfMemoryError failure = new OutOfMemoryError("injected");
        RecordingHandler client = new RecordingHandler() {
            @Override
            public void onFrame(Connection from, Frame frame) {
                throw failure;
            }
        };
        peers.connect("127.0.0.1", port, HOUR_NS, client);
        until(() -> !served.isEmpty() && served.get(0).connection != null);
        Connection connection = Objects.requireNonNull(served.get(0).connection);
        connection.send(HEADER, 0, 8);
        connection.flush();
        assertSame(failure, assertThrows(OutOfMemoryError.class, () -> until(() -> false)));
        until(client::isClosed);
    }

    private void until(BooleanSupplier condition) {
        Await.until(() -> "the transport", condition, () -> {
            server.poll();
            peers.park(200_000);
        });
    }
}
