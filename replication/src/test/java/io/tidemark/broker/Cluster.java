package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.fixture.ClusterViews;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.testing.TestDeadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.condition.OS;

/** {@link LocalBrokers} with fixed ports and settings for tests, and access to their metadata. */
final class Cluster implements AutoCloseable {
    /** For tests in which a session must expire by itself. A stall of this length fences a healthy broker too. */
    static final Duration SHORT_TTL = Duration.ofSeconds(2);

    private static final Duration LAG_MAX = Duration.ofSeconds(30);

    private final LocalBrokers brokers;
    private final Coordination observer;
    private final Map<Integer, Socket> reservedPorts = new HashMap<>();
    private final Map<Integer, Long> abortedSessions = new HashMap<>();
    private Duration sessionTtl = TestDeadline.BEYOND_DEADLINE;
    private Duration operationTimeout = CoordinationConfig.defaults().operationTimeout();
    private Duration closeTimeout = Duration.ofSeconds(5);
    private int lanes = 1;
    private UnaryOperator<ControllerConfig> controller = UnaryOperator.identity();
    private UnaryOperator<TimestampConfig> timestamps = UnaryOperator.identity();

    Cluster(Path root) {
        brokers = new LocalBrokers(root);
        observer = store().connect(
                        CoordinationConfig.builder().clientName("observer").build());
    }

    LocalStore store() {
        return brokers.store();
    }

    /** Sets the session TTL of brokers started later. */
    void sessionTtl(Duration ttl) {
        sessionTtl = ttl;
    }

    /** Sets how long brokers started later wait for a coordination call, such as one lost in a network partition. */
    void operationTimeout(Duration timeout) {
        operationTimeout = timeout;
    }

    /** Sets the close timeout of brokers started later. The handover of partitions may use half of it. */
    void closeTimeout(Duration timeout) {
        closeTimeout = timeout;
    }

    /** Sets the lane count of brokers started later. */
    void lanes(int count) {
        lanes = count;
    }

    /** Changes the controller settings of brokers started later. */
    void controller(UnaryOperator<ControllerConfig> change) {
        controller = change;
    }

    /** Changes the timestamp settings of brokers started later. */
    void timestamps(UnaryOperator<TimestampConfig> change) {
        timestamps = change;
    }

    /** Creates a key, as an operator would. */
    void write(Key key, String text) {
        Txn txn =
                Txn.builder().create(key, text.getBytes(StandardCharsets.UTF_8)).build();
        assertTrue(observer.commit(txn).toCompletableFuture().join().isCommitted(), () -> "is there: key=" + key);
    }

    /** Starts a broker with its earlier directory and port, and waits until all know it. The first is controller. */
    Broker start(int id) {
        return start(id, UnaryOperator.identity());
    }

    Broker start(int id, UnaryOperator<BrokerConfig.Builder> settings) {
        // A departure that a broker has not seen yet would make up for this arrival in its count.
        awaitBrokersKnown();
        boolean isFirst = registrations().entries().isEmpty();
        brokers.start(
                settings.apply(config(id)).build(), CoordinationConfig.builder().operationTimeout(operationTimeout));
        if (isFirst) {
            await("a controller", () -> !controller().isNone());
        }
        awaitBrokersKnown();
        return broker(id);
    }

    /** Waits until each running broker knows as many registrations as the store has. */
    void awaitBrokersKnown() {
        await("every broker knows the others", () -> {
            int registered = registrations().entries().size();
            return brokers.running().stream()
                    .flatMap(broker -> new Series(broker::metrics).find("brokers.registered").stream())
                    .allMatch(known -> known.value() == registered);
        });
    }

    /** Waits until each partition of a topic has a full ISR and an active leader, some time after its creation. */
    void awaitSettled(String topic) {
        await("leaders and full ISRs: topic=" + topic, () -> {
            Set<PartitionLeadership> active = running().stream()
                    .flatMap(broker -> broker.leaderships().stream())
                    .collect(Collectors.toSet());
            Map<PartitionId, PartitionState> states = states(topic);
            return !states.isEmpty()
                    && states.entrySet().stream().allMatch(entry -> {
                        PartitionId id = entry.getKey();
                        PartitionState state = entry.getValue();
                        return state.isr().size() == state.assignment().size()
                                && active.contains(new PartitionLeadership(
                                        topic, id.topicId(), id.partition(), state.leaderEpoch()));
                    });
        });
    }

    /**
     * Binds a socket that does not listen. The broker can still bind its port, and connections are refused while the
     * broker is down, but Linux does not give the port to another test.
     */
    private static Socket reservePort() {
        Socket socket = new Socket();
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            return socket;
        } catch (IOException e) {
            CloseHelper.quietClose(socket);
            throw new UncheckedIOException(e);
        }
    }

    private int port(int id) {
        Socket reservation = reservedPorts.computeIfAbsent(id, unused -> reservePort());
        if (!OS.LINUX.isCurrentOs()) {
            // Other systems do not let the broker bind a reserved port.
            CloseHelper.close(reservation);
        }
        return reservation.getLocalPort();
    }

    Path directory(int id) {
        return brokers.directory(id);
    }

    BrokerConfig.Builder config(int id) {
        return brokers.config(id)
                .port(port(id))
                .lanes(lanes)
                .sessionTtl(sessionTtl)
                .segmentBytes(1 << 20)
                .replicaLagMax(LAG_MAX.compareTo(sessionTtl) > 0 ? LAG_MAX : sessionTtl)
                .controller(controller)
                .timestamps(timestamps)
                .closeTimeout(closeTimeout);
    }

    /** Starts the brokers from 1 on, and waits until all of them know the controller. */
    void startAll(int count) {
        for (int id = 1; id <= count; id++) {
            start(id);
        }
        await("the brokers agree on a controller", () -> ClusterViews.agree(running()));
    }

    Broker broker(int id) {
        return brokers.broker(id);
    }

    Collection<Broker> running() {
        return brokers.running();
    }

    /** Returns the bootstrap list of the running brokers. */
    String addresses() {
        return brokers.running().stream().map(Broker::address).collect(Collectors.joining(","));
    }

    Coordination clientOf(int id) {
        return brokers.clientOf(id);
    }

    /** Stops a broker as if its process had died: its session lasts until its TTL or {@link #expireSession}. */
    void abort(int id) {
        read(MetadataKeys.brokerId(id))
                .ifPresent(
                        entry -> abortedSessions.put(id, entry.ownerSessionId().orElseThrow()));
        brokers.crash(id);
    }

    /** Ends the session that an aborted broker left behind, as its TTL would, and waits until the others know. */
    void expireSession(int id) {
        store().faults().expireSession(Objects.requireNonNull(abortedSessions.remove(id), "no aborted session"));
        awaitBrokersKnown();
    }

    /** See {@link LocalBrokers#cutPower}. */
    void cutPower(int... ids) throws IOException {
        brokers.cutPower(ids);
        awaitBrokersKnown();
    }

    void loseRecords(String topic, int partition, long fromOffset) throws IOException {
        brokers.loseRecords(topic, partition, fromOffset);
    }

    void close(int id) {
        brokers.stop(id);
    }

    /** Returns the stored partition states of a topic. */
    Map<PartitionId, PartitionState> states(String topic) {
        Map<PartitionId, PartitionState> states = new HashMap<>();
        Optional<Entry> entry = read(MetadataKeys.topic(topic));
        if (entry.isEmpty() || MetadataJson.isNoTopic(entry.get().value())) {
            return states;
        }
        var found = MetadataJson.decodeTopic(topic, entry.get().value());
        for (int i = 0; i < found.partitions(); i++) {
            PartitionId id = new PartitionId(found.topicId(), i);
            Optional<Entry> state = read(MetadataKeys.partitionState(topic, id));
            state.ifPresent(value ->
                    states.put(id, MetadataJson.decodePartition(value.key().path(), value.value())));
        }
        return states;
    }

    PartitionState state(String topic, int partition) {
        return states(topic).entrySet().stream()
                .filter(entry -> entry.getKey().partition() == partition)
                .map(Map.Entry::getValue)
                .findFirst()
                .orElseThrow(() -> new AssertionError("no record: topic=" + topic + ", partition=" + partition));
    }

    /** Returns whether this incarnation is registered. */
    boolean isAlive(Replica replica) {
        return read(MetadataKeys.brokerId(replica.broker()))
                .map(entry -> MetadataJson.decodeBroker("/brokers/ids", entry.value()))
                .filter(registration -> registration.incarnation() == replica.incarnation())
                .isPresent();
    }

    Replica controller() {
        return read(MetadataKeys.CONTROLLER)
                .map(entry -> MetadataJson.decodeController("/controller", entry.value()))
                .orElse(Replica.NONE);
    }

    Listing registrations() {
        return observer.list(MetadataKeys.BROKER_IDS, ReadMode.LINEARIZABLE)
                .toCompletableFuture()
                .join();
    }

    Optional<Entry> read(Key key) {
        return observer.get(key, ReadMode.LINEARIZABLE).toCompletableFuture().join();
    }

    /** Waits for a condition. */
    static void await(String what, BooleanSupplier condition) {
        TestDeadline.await(what, condition);
    }

    @Override
    public void close() {
        brokers.stopAll();
        observer.close();
        brokers.close();
        CloseHelper.closeAll(reservedPorts.values());
    }
}
