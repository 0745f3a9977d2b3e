package io.tidemark.conductor.failure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.ConductorQueue;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.FakeTransport;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.ControllerContext;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.controller.ControllerEvents;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.controller.ControllerSettings;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import io.tidemark.transport.ConnectionRefusedException;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Broker 2 watches; broker 1 dies; broker 3 is the other witness. */
class FailureDetectorTest implements FailureDetector.Events {
    private static final Replica ONE = new Replica(1, 1);
    private static final Replica THREE = new Replica(3, 3);

    private final VirtualCluster cluster = new VirtualCluster();
    private final FakeTransport transport = new FakeTransport();
    private final ClusterView view = new ClusterView();
    private final Handshakes handshakes = new Handshakes(2);
    private final MessageWriter writer = new MessageWriter();
    private final List<Replica> dead = new ArrayList<>();
    private final List<Replica> evicted = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private final List<Boolean> verdicts = new ArrayList<>();
    private final Coordination client = cluster.client("broker-2");
    private final FailureDetector watch;

    FailureDetectorTest() {
        handshakes.registered(2, "c1");
        ConductorQueue queue = cluster.queue("conductor-2");
        ControllerDriver controller = new ControllerDriver(
                2,
                new ControllerContext(
                        client,
                        queue,
                        view,
                        ControllerSettings.DEFAULT,
                        cluster.random(),
                        transport,
                        handshakes,
                        () -> 0,
                        false),
                new UnusedEvents());
        watch = new FailureDetector(
                transport,
                handshakes,
                view,
                controller,
                new ControllerEviction(client, new CoordinationCalls(queue), this),
                this);
        Map<Integer, KnownBroker> registered = new TreeMap<>();
        for (int id = 1; id <= 3; id++) {
            registered.put(id, Records.register(cluster, Records.broker(id, id)));
        }
        view.brokers(registered);
        cluster.onTick(watch::tick);
        cluster.advance(Duration.ofMillis(1));
        assertEquals(Neighbours.COUNT, transport.connections().size());
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void shouldEvictADeadControllerOnlyWhenAnotherBrokerAgrees() {
        becomeController(ONE);
        die();
        cluster.advance(Duration.ofMillis(20));
        assertEquals(List.of(ONE), dead);
        FakeTransport.FakeConnection witness = transport.last();
        assertEquals("10.0.0.3:7003", witness.remoteAddress());
        assertTrue(cluster.entry(MetadataKeys.CONTROLLER).isPresent());

        witness.open();
        MutableDirectBuffer hello = Buffers.wrap(witness.sent().get(0));
        assertEquals(
                Role.PROBE.code(),
                new MessageReader().hello(hello, 0, hello.capacity()).role());
        witness.receive(helloReply(3, 3));
        witness.receive(witnessRequest(1, 1, true));
        cluster.advance(Duration.ofMillis(20));

        assertTrue(cluster.entry(MetadataKeys.CONTROLLER).isEmpty());
        assertEquals(List.of(ONE), evicted);
        assertEquals(List.of(), failures);
    }

    @Test
    void shouldNotEvictWhenTheOtherBrokerHasSeenNoDeath() {
        becomeController(ONE);
        die();
        cluster.advance(Duration.ofMillis(20));
        transport.last().open();
        transport.last().receive(helloReply(3, 3));
        transport.last().receive(witnessRequest(1, 1, false));
        cluster.advance(Duration.ofSeconds(1));

        assertTrue(cluster.entry(MetadataKeys.CONTROLLER).isPresent());
        assertEquals(List.of(), evicted);
    }

    // Evidence expires, because a firewall may have refused the connection.
    @Test
    void shouldCountADeathForAWhileOnly() {
        die();
        cluster.advance(Duration.ofMillis(20));
        watch.confirmFailure(ONE, verdicts::add);
        assertEquals(List.of(true), verdicts);

        cluster.advance(Duration.ofNanos(FailureDetector.EVIDENCE_NS).plusMillis(20));
        watch.confirmFailure(ONE, verdicts::add);
        cluster.advance(Duration.ofNanos(FailureDetector.WITNESS_WAIT_NS).plusMillis(20));
        assertEquals(List.of(true, false), verdicts);
    }

    // A restarted witness cannot have observed the failure.
    @Test
    void shouldIgnoreAConfirmationFromAnotherProcess() {
        becomeController(ONE);
        die();
        cluster.advance(Duration.ofMillis(20));
        FakeTransport.FakeConnection witness = transport.last();
        witness.open();
        witness.receive(helloReply(3, 4));
        assertEquals(1, witness.sent().size());
        cluster.advance(Duration.ofSeconds(1));

        assertTrue(cluster.entry(MetadataKeys.CONTROLLER).isPresent());
    }

    @Test
    void shouldNotTouchTheKeyOfALaterController() {
        becomeController(THREE);
        view.controller(1, 1);
        die();
        cluster.advance(Duration.ofMillis(20));
        transport.last().open();
        transport.last().receive(helloReply(3, 3));
        transport.last().receive(witnessRequest(1, 1, true));
        cluster.advance(Duration.ofSeconds(1));

        assertEquals(
                THREE,
                MetadataJson.decodeController(
                        "/controller",
                        cluster.entry(MetadataKeys.CONTROLLER).orElseThrow().value()));
        assertEquals(List.of(), evicted);
    }

    @Test
    void shouldNotAskAboutAProcessThatIsNotController() {
        becomeController(THREE);
        die();
        int connections = transport.connections().size();
        cluster.advance(Duration.ofSeconds(1));

        assertEquals(connections, transport.connections().size());
        assertEquals(List.of(ONE), dead);
    }

    @Test
    void shouldAskAgainWhenTheWitnessCannotBeReached() {
        becomeController(ONE);
        die();
        cluster.advance(Duration.ofMillis(20));
        FakeTransport.FakeConnection first = transport.last();
        first.end(new IOException("connection reset"));
        cluster.advance(Duration.ofMillis(200));

        assertFalse(first == transport.last());
        assertEquals("10.0.0.3:7003", transport.last().remoteAddress());
        cluster.advance(Duration.ofSeconds(30));
        assertFalse(watch.isBusy());
        assertTrue(transport.connections().stream()
                .skip(Neighbours.COUNT)
                .allMatch(FakeTransport.FakeConnection::isClosed));
    }

    @Test
    void shouldConfirmAsSoonAsItHasFoundTheProcessDead() {
        watch.confirmFailure(ONE, verdicts::add);
        cluster.advance(Duration.ofMillis(50));
        assertEquals(List.of(), verdicts);
        assertEquals(Neighbours.COUNT, transport.connections().size(), "a witness request starts no probe");

        die();
        cluster.advance(Duration.ofMillis(20));
        assertEquals(List.of(true), verdicts);

        watch.confirmFailure(ONE, verdicts::add);
        assertEquals(List.of(true, true), verdicts);
    }

    @Test
    void shouldNotConfirmAfterTheTimeout() {
        watch.confirmFailure(ONE, verdicts::add);
        cluster.advance(Duration.ofNanos(FailureDetector.WITNESS_WAIT_NS).plusMillis(50));
        assertEquals(List.of(false), verdicts);
    }

    @Test
    void shouldBoundPendingWitnessRequests() {
        for (int i = 0; i < FailureDetector.WITNESS_REQUESTS_MAX; i++) {
            watch.confirmFailure(ONE, verdicts::add);
        }
        assertEquals(List.of(), verdicts);
        watch.confirmFailure(ONE, verdicts::add);
        assertEquals(List.of(false), verdicts);
    }

    // The two brokers have no other connection. The next incarnation becomes a neighbour too.
    @Test
    void shouldNoticeTheDeathOfANeighbour() {
        FakeTransport.FakeConnection neighbour = transport.connections().get(0);
        assertEquals("10.0.0.3:7003", neighbour.remoteAddress());
        neighbour.open();
        neighbour.receive(helloReply(3, 3));
        neighbour.end(new IOException("connection reset"));
        cluster.advance(Duration.ofMillis(1));
        transport.last().end(new ConnectionRefusedException("refused: 10.0.0.3:7003", new IOException("refused")));
        assertEquals(List.of(THREE), dead);

        int before = transport.connections().size();
        cluster.advance(Duration.ofNanos(Neighbours.RETRY_NS).plusMillis(200));
        assertEquals(before + 1, transport.connections().size());
    }

    // Without a handshake, the address may simply be wrong.
    @Test
    void shouldNotSuspectANeighbourThatWasNeverReached() {
        FakeTransport.FakeConnection neighbour = transport.connections().get(0);
        neighbour.end(new ConnectionRefusedException("refused: 10.0.0.3:7003", new IOException("refused")));
        cluster.advance(Duration.ofMillis(500));
        assertEquals(Neighbours.COUNT, transport.connections().size());
        assertEquals(List.of(), dead);
    }

    // A stopping broker closes its transport, which cannot be used for a probe from that callback.
    @Test
    void shouldAskAboutALostNeighbourInItsOwnTurnOnly() {
        FakeTransport.FakeConnection neighbour = transport.last();
        assertEquals("10.0.0.1:7001", neighbour.remoteAddress());
        neighbour.open();
        neighbour.receive(helloReply(1, 1));
        neighbour.end(new IOException("connection reset"));
        assertEquals(Neighbours.COUNT, transport.connections().size());

        cluster.advance(Duration.ofMillis(20));
        assertEquals(Neighbours.COUNT + 1, transport.connections().size());
        assertEquals("10.0.0.1:7001", transport.last().remoteAddress());
    }

    private void die() {
        watch.connectionLost(1, 1, cluster.nowNs());
        transport.last().end(new ConnectionRefusedException("refused: 10.0.0.1:7001", new IOException("refused")));
    }

    private void becomeController(Replica process) {
        Coordination owner = cluster.client("controller");
        Session session = owner.openSession(VirtualCluster.TTL.multipliedBy(100))
                .toCompletableFuture()
                .join();
        assertTrue(cluster.commitAs(
                        owner,
                        Txn.builder()
                                .createEphemeral(
                                        MetadataKeys.CONTROLLER, MetadataJson.encodeController(process), session)
                                .create(MetadataKeys.CONTROLLER_EPOCH, "1".getBytes(StandardCharsets.UTF_8))
                                .build())
                .isCommitted());
        view.controller(process.broker(), 1);
    }

    private byte[] helloReply(int broker, long incarnation) {
        writer.helloReply()
                .code(ErrorCode.NONE.code())
                .brokerId(broker)
                .incarnation(incarnation)
                .clusterId("c1")
                .message("");
        return writer.copy();
    }

    private byte[] witnessRequest(int broker, long incarnation, boolean isDead) {
        writer.witnessReply()
                .correlationId(0)
                .brokerId(broker)
                .incarnation(incarnation)
                .isDead((short) (isDead ? 1 : 0))
                .unheardCount(0);
        return writer.copy();
    }

    @Override
    public void peerDead(int broker, long incarnation) {
        dead.add(new Replica(broker, incarnation));
    }

    @Override
    public void evicted(Replica controller, Set<Replica> witnesses) {
        evicted.add(controller);
        assertEquals(Set.of(THREE), witnesses);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        failures.add(cause);
    }

    /** The driver is never elected in these tests. */
    private static final class UnusedEvents implements ControllerEvents {
        @Override
        public void partitionSeen(StoredPartition partition) {
            throw new AssertionError("not the controller: record=" + partition);
        }

        @Override
        public void linkLost(int broker, long incarnation) {
            throw new AssertionError("not the controller: broker=" + broker);
        }

        @Override
        public void malformedValue(MetadataFormatException broken) {
            throw new AssertionError(broken);
        }

        @Override
        public Optional<LogEnd> logEnd(PartitionId id) {
            return Optional.empty();
        }

        @Override
        public long throttleRate() {
            return Long.MAX_VALUE;
        }

        @Override
        public void growthStalled(int broker, int partitions, long pauseNs) {}

        @Override
        public void inboxRejected(Key key, String reason) {
            throw new AssertionError("not the controller: key=" + key);
        }

        @Override
        public void attemptFailed(Throwable cause) {
            throw new AssertionError(cause);
        }

        @Override
        public void topicChanged(TopicState topic) {
            throw new AssertionError("not the controller: topic=" + topic);
        }

        @Override
        public void topicDeleted(UUID topicId) {
            throw new AssertionError("not the controller: topicId=" + topicId);
        }

        @Override
        public void elected(long epoch) {
            throw new AssertionError("elected: epoch=" + epoch);
        }

        @Override
        public void left(long epoch, String reason) {
            throw new AssertionError("left: epoch=" + epoch);
        }
    }
}
