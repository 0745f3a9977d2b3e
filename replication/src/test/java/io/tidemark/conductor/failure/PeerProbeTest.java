package io.tidemark.conductor.failure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.cluster.FakeTransport;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.PeerAddress;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.Replica;
import io.tidemark.transport.ConnectionRefusedException;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;

/** Broker 1 asks whether broker 2 is dead. */
class PeerProbeTest {
    private static final long STEP_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final FakeTransport transport = new FakeTransport();
    private final Map<Integer, PeerAddress> addresses = new HashMap<>();
    private final List<Replica> dead = new ArrayList<>();
    private final Handshakes handshakes = new Handshakes(1);
    private final PeerProbe probe = new PeerProbe(
            transport, handshakes, addresses::get, (broker, incarnation) -> dead.add(new Replica(broker, incarnation)));
    private long nowNs = 5;

    PeerProbeTest() {
        handshakes.registered(11, "c1");
        addresses.put(2, new PeerAddress(2, 7, "h2", 9002));
    }

    @Test
    void shouldProveDeathWhenTheConnectionIsRefused() {
        probe.connectionLost(2, 7, nowNs);
        assertEquals("h2:9002", transport.last().remoteAddress());

        transport.last().end(new ConnectionRefusedException("refused: h2:9002", new IOException("refused")));

        assertEquals(List.of(new Replica(2, 7)), dead);
        pass(1);
        assertEquals(0, probe.openCount());
        assertEquals(1, transport.connections().size());
    }

    // A supervisor restarts the process before the probe.
    @Test
    void shouldProveDeathWhenAnotherIncarnationReplies() {
        probe.connectionLost(2, 7, nowNs);
        transport.last().open();
        MutableDirectBuffer hello = Buffers.wrap(transport.last().sent().get(0));
        var decoder = new MessageReader().hello(hello, 0, hello.capacity());
        assertEquals(Role.PROBE.code(), decoder.role());
        assertEquals(11, decoder.incarnation());

        transport.last().receive(helloReply(2, 8));

        assertEquals(List.of(new Replica(2, 7)), dead);
    }

    @Test
    void shouldProveDeathWhenAnotherBrokerReplies() {
        probe.connectionLost(2, 7, nowNs);
        transport.last().open();
        transport.last().receive(helloReply(5, 7));

        assertEquals(List.of(new Replica(2, 7)), dead);
    }

    // One connection was reset, but the process is healthy.
    @Test
    void shouldProveNothingWhenTheSameIncarnationReplies() {
        probe.connectionLost(2, 7, nowNs);
        transport.last().open();
        transport.last().receive(helloReply(2, 7));
        pass(200);

        assertEquals(List.of(), dead);
        assertEquals(0, probe.openCount());
        assertTrue(transport.last().isClosed());
        assertEquals(1, transport.connections().size());
    }

    @Test
    void shouldProveDeathWithoutAskingWhenALaterIncarnationIsRegistered() {
        addresses.put(2, new PeerAddress(2, 8, "h2", 9002));
        probe.connectionLost(2, 7, nowNs);

        assertEquals(List.of(new Replica(2, 7)), dead);
        assertEquals(0, transport.connections().size());
    }

    // The new registration is not known yet, and may have another address.
    @Test
    void shouldAskOnlyWhereThisIncarnationListens() {
        probe.connectionLost(2, 8, nowNs);
        pass(100);
        assertEquals(0, transport.connections().size());

        addresses.put(2, new PeerAddress(2, 8, "h2", 9003));
        pass(100);
        assertEquals("h2:9003", transport.last().remoteAddress());
        assertEquals(List.of(), dead);
    }

    // A process that is being killed accepts the connection and then resets it.
    @Test
    void shouldAskAgainWhenTheConnectionBreaksWithoutAReply() {
        probe.connectionLost(2, 7, nowNs);
        transport.last().open();
        transport.last().end(new IOException("connection reset"));
        assertEquals(List.of(), dead);

        pass(3);
        assertEquals(2, transport.connections().size());
        transport.last().end(new ConnectionRefusedException("refused: h2:9002", new IOException("refused")));

        assertEquals(List.of(new Replica(2, 7)), dead);
    }

    // Timeouts prove nothing, and the number of attempts is limited.
    @Test
    void shouldStopProbingAfterRepeatedTimeouts() {
        probe.connectionLost(2, 7, nowNs);
        pass(6_000);

        assertEquals(List.of(), dead);
        assertEquals(0, probe.openCount());
        assertEquals(PeerProbe.ATTEMPTS_MAX, transport.connections().size());
        assertTrue(transport.connections().stream().allMatch(FakeTransport.FakeConnection::isClosed));
    }

    @Test
    void shouldAskOnceWhenManyConnectionsOfOneProcessBreak() {
        probe.connectionLost(2, 7, nowNs);
        probe.connectionLost(2, 7, nowNs);
        probe.connectionLost(2, 6, nowNs);

        assertEquals(1, transport.connections().size());
        assertEquals(1, probe.openCount());
    }

    @Test
    void shouldNotAskWhenTheAddressIsNotKnown() {
        probe.connectionLost(3, 1, nowNs);
        pass(1);

        assertEquals(0, transport.connections().size());
        assertEquals(0, probe.openCount());
    }

    private void pass(int steps) {
        for (int i = 0; i < steps; i++) {
            nowNs += STEP_NS;
            probe.tick(nowNs);
        }
    }

    private static byte[] helloReply(int broker, long incarnation) {
        MessageWriter writer = new MessageWriter();
        writer.helloReply()
                .code(ErrorCode.NONE.code())
                .brokerId(broker)
                .incarnation(incarnation)
                .clusterId("c1")
                .message("");
        return writer.copy();
    }
}
