package io.tidemark.conductor.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.conductor.ConductorQueue;
import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CountingCoordination;
import io.tidemark.conductor.cluster.FakeTransport;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.session.Registration;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.ControllerSettings;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** One broker that runs for controller. */
final class ControllerNode implements ControllerEvents, BrokersWatch.Events {
    private final VirtualCluster cluster;
    final List<String> events = new ArrayList<>();
    final List<Throwable> failures = new ArrayList<>();
    final List<String> rejections = new ArrayList<>();
    final List<Replica> lost = new ArrayList<>();
    final List<MetadataFormatException> broken = new ArrayList<>();
    final ClusterView view = new ClusterView();
    final FakeTransport transport = new FakeTransport();
    final BrokerRegistration self;
    final Coordination client;
    final CountingCoordination counted;
    final Session session;
    final ControllerDriver driver;
    private final List<Runnable> whilePaused = new ArrayList<>();
    private boolean isPaused;

    ControllerNode(VirtualCluster cluster, int id) {
        this(cluster, id, txn -> txn);
    }

    /** The operator can modify each transaction in flight. */
    ControllerNode(VirtualCluster cluster, int id, UnaryOperator<Txn> interceptor) {
        this(cluster, id, interceptor, true);
    }

    ControllerNode(VirtualCluster cluster, int id, UnaryOperator<Txn> interceptor, boolean isDeletionAllowed) {
        this.cluster = cluster;
        self = Records.broker(id, id);
        client = cluster.client("broker-" + id);
        counted = new CountingCoordination(client, interceptor);
        session = client.openSession(VirtualCluster.TTL).toCompletableFuture().join();
        KnownBroker known = Records.register(cluster, self);
        ConductorQueue queue = cluster.queue("conductor-" + id);
        Executor pausable = command -> {
            if (isPaused) {
                whilePaused.add(command);
            } else {
                queue.execute(command);
            }
        };
        ControllerContext context = new ControllerContext(
                counted,
                pausable,
                view,
                ControllerSettings.DEFAULT,
                cluster.random(),
                transport,
                new Handshakes(id),
                () -> cluster.nowNs() / 1_000_000L,
                isDeletionAllowed);
        driver = new ControllerDriver(id, context, this);
        BrokersWatch.open(counted, id, pausable, this);
        cluster.settle();
        driver.registered(
                new Registration(
                        "c1",
                        self,
                        known.version(),
                        cluster.entry(MetadataKeys.brokerIncarnation(id))
                                .orElseThrow()
                                .version(),
                        session),
                cluster.nowNs());
        cluster.onTick(now -> {
            if (!isPaused) {
                driver.tick(now);
                view.publish();
            }
        });
    }

    /** Submits a request without waiting for brokers. The returned list receives the result. */
    List<AdminResult> admin(ControllerRequest request) {
        List<AdminResult> results = new ArrayList<>();
        assertEquals(true, driver.admin(request, 0, results::add));
        return results;
    }

    /** Simulates a process crash. */
    void kill() {
        isPaused = true;
        cluster.faults().partition(client);
        cluster.faults().expireSession(session);
    }

    /** The record as this broker knows it. */
    PartitionState known(PartitionId id) {
        return Optional.ofNullable(view.partition(id))
                .map(StoredPartition::state)
                .orElseThrow();
    }

    /** Stops the conductor's thread, as a long pause of the process would. */
    void pause() {
        isPaused = true;
    }

    /** Resumes, and handles the queued events before noticing that the term has ended. */
    void wakeUpAsZombie() {
        isPaused = false;
        List.copyOf(whilePaused).forEach(Runnable::run);
        whilePaused.clear();
    }

    void brokersSeen(Map<Integer, BrokerRegistration> registered) {
        Map<Integer, KnownBroker> known = new TreeMap<>();
        registered.forEach((id, broker) -> known.put(
                id,
                new KnownBroker(
                        broker,
                        cluster.entry(MetadataKeys.brokerId(id)).orElseThrow().version())));
        brokers(known);
    }

    @Override
    public void partitionSeen(StoredPartition partition) {
        view.apply(partition);
    }

    @Override
    public void linkLost(int broker, long incarnation) {
        lost.add(new Replica(broker, incarnation));
    }

    @Override
    public void malformedValue(MetadataFormatException value) {
        broken.add(value);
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
        rejections.add(key.name() + ": " + reason);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        failures.add(cause);
    }

    @Override
    public void topicChanged(TopicState topic) {
        view.apply(topic);
    }

    @Override
    public void topicDeleted(UUID topicId) {
        view.delete(topicId);
    }

    @Override
    public void brokers(Map<Integer, KnownBroker> registered) {
        view.brokers(registered);
        driver.brokersChanged(cluster.nowNs());
    }

    @Override
    public void ownKey(Optional<Entry> entry, long revision) {
        // The registration is not what is tested here.
    }

    @Override
    public void elected(long epoch) {
        view.publish();
        events.add("elected " + epoch);
    }

    @Override
    public void left(long epoch, @Nullable String reason) {
        events.add("left " + epoch + ": " + reason);
        view.publish();
        assertEquals(ClusterImage.NO_CONTROLLER, view.image().controllerBroker());
    }
}
