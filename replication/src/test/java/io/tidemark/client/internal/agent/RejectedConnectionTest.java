package io.tidemark.client.internal.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.conductor.cluster.FakeTransport;
import io.tidemark.transport.AuthenticationFailure;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.OldPeerException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RejectedConnectionTest {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long INCARNATION = 7;

    private final FakeTransport transport = new FakeTransport();
    private final BrokerConnections connections = new BrokerConnections(
            List.of(new HostPort("a", 1), new HostPort("b", 1)), transport, 10 * SECOND_NS, new ClusterBinding());

    @Test
    void shouldReconnectOnlyOnceASecond() {
        for (long nowNs = 0; nowNs < 5 * SECOND_NS; nowNs += SECOND_NS / 100) {
            connections.any(MetadataSnapshot.EMPTY, nowNs);
            transport.connections().forEach(connection -> connection.end(new AuthenticationFailure("rejected")));
        }
        assertEquals(2 * 5, transport.connections().size());
    }

    @Test
    void shouldWaitForOtherBrokersBeforeFailingACall() {
        connections.any(MetadataSnapshot.EMPTY, 0);
        transport.last().end(new AuthenticationFailure("rejected"));
        connections.any(MetadataSnapshot.EMPTY, 0);
        assertNull(connections.rejection(null, 0));
        transport.last().end(null);
        assertNotNull(connections.rejection(null, 0));
        assertNull(connections.rejection(null, SECOND_NS));
    }

    @Test
    void shouldFailACallForOldBrokersOnlyIfNoOtherMayReturn() {
        connections.any(MetadataSnapshot.EMPTY, 0);
        transport.last().end(new OldPeerException(6));
        connections.any(MetadataSnapshot.EMPTY, 0);
        transport.last().end(null);
        assertNull(connections.rejection(null, 0), "the second broker may be restarting");

        connections.any(MetadataSnapshot.EMPTY, SECOND_NS / 10);
        transport.last().end(new OldPeerException(6));
        TidemarkException failure = connections.rejection(null, SECOND_NS / 10);
        assertNotNull(failure);
        assertEquals(ErrorCode.UNSUPPORTED_VERSION, failure.reason());
    }

    // The rejecting broker may have lost its partitions to the other one since the last refresh of the metadata.
    @Test
    void shouldGiveARejectingTargetASecondAttemptWhileAnotherBrokerAccepts() {
        connect("b", 2, 0);
        BrokerConnection target = connections.connection(new HostPort("a", 1));
        target.readyOrConnect(0);
        transport.last().end(new AuthenticationFailure("expired"));
        assertNull(connections.rejection(target, 0));
        target.readyOrConnect(SECOND_NS);
        transport.last().end(new AuthenticationFailure("expired"));
        assertNotNull(connections.rejection(target, SECOND_NS));
        assertNull(connections.rejection(null, SECOND_NS));
        assertTrue(connect("a", 1, 2 * SECOND_NS).isReady());
    }

    @Test
    void shouldDropAConnectionThatHasReachedAnotherBroker() {
        BrokerConnection misrouted = connect("a", 2, 0);
        BrokerConnection direct = connect("b", 2, 0);
        BrokerConnection bootstrap = connect("all", 2, 0);
        connections.checkOverdue(viewWith(INCARNATION - 1), 0);
        assertTrue(misrouted.isReady(), "old metadata proves nothing");
        connections.checkOverdue(viewWith(INCARNATION), 0);
        assertEquals(List.of(false, true, true), List.of(misrouted.isReady(), direct.isReady(), bootstrap.isReady()));
        assertTrue(misrouted.lastFailure().contains("leads to another broker: brokerId=2"), misrouted.lastFailure());
    }

    private static MetadataSnapshot viewWith(long incarnation) {
        List<BrokerDescription> brokers = List.of(
                new BrokerDescription(1, incarnation, "a", 1, "", false, 1),
                new BrokerDescription(2, incarnation, "b", 1, "", false, 1));
        return MetadataSnapshot.EMPTY.with(new ClusterDescription("cluster", 1, 1, brokers), List.of());
    }

    private BrokerConnection connect(String host, int replyingBroker, long nowNs) {
        BrokerConnection connection = connections.connection(new HostPort(host, 1));
        connection.readyOrConnect(nowNs);
        MessageWriter writer = new MessageWriter();
        writer.helloReply()
                .code(ErrorCode.NONE.code())
                .brokerId(replyingBroker)
                .incarnation(INCARNATION)
                .batchBytesMax(1024)
                .clusterId("cluster")
                .message("");
        transport.last().open();
        transport.last().receive(writer.copy());
        return connection;
    }
}
