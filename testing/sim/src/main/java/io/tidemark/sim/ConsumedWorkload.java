package io.tidemark.sim;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.pipeline.LaneView.ReplicaView;
import io.tidemark.wire.GroupsTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Writes to a partition with {@code retention.consumed.ms=0}, whose groups start, stop and crash at random. Checks that
 * no replica deletes a record that a group has not committed (D-18), and that the others go in the end (L-22).
 */
final class ConsumedWorkload extends SimProcess {
    static final String TOPIC = "jobs";

    private static final long BOUND_NS = 180 * Scenario.SECOND_NS;
    private static final long CHECK_NS = 10_000_000L;
    private static final long PAUSE_NS = 100_000_000L;
    private static final int WRITES = 400;
    private static final int GROUPS_MAX = 4;

    final SteppedClient client;
    private final SimCluster cluster;
    private final Producer producer;
    private final Map<String, ConsumedReader> readers = new TreeMap<>();

    /** For each group that is known to exist, the highest offset that it may have committed. */
    private final Map<String, Long> committed = new TreeMap<>();

    /** The highest offset that all groups have had at the same time. A later group has no claim below it. */
    private long deletableBelow;

    private int writes;
    private int pending;
    private int started;

    /** Creates the topic; call before any fault. */
    ConsumedWorkload(SimCluster cluster) {
        super(cluster.world(), new SimMachine(TOPIC), TOPIC);
        this.cluster = cluster;
        cluster.network().add(machine);
        client = startClient(cluster);
        cluster.createTopic(NewTopic.builder(TOPIC)
                .partitions(1)
                .setting("segment.bytes", "4096")
                .setting("retention.consumed.ms", "0"));
        await("L-01", "the topic's metadata", () -> {
            client.follow(TOPIC);
            return client.partitions(TOPIC) != null;
        });
        producer = client.producer(ProducerConfig.builder()
                .batchBytes(1024)
                .bufferBytes(256 * 1024)
                .blockTimeout(Duration.ZERO)
                .deliveryTimeout(Duration.ofSeconds(30))
                .build());
        check();
    }

    static ConsumedWorkload start(SimCluster cluster, long seed) {
        ConsumedWorkload workload = new ConsumedWorkload(cluster);
        workload.startReader("group0");
        workload.work(new SplittableRandom(seed ^ 0x5eed0f01L));
        return workload;
    }

    private void work(SplittableRandom random) {
        if (writes >= WRITES) {
            return;
        }
        send();
        String group = "group" + random.nextInt(GROUPS_MAX);
        int action = random.nextInt(60);
        if (action < 2) {
            startReader(group);
        } else if (action == 2) {
            stopReader(group);
        }
        run(1 + random.nextLong(PAUSE_NS), () -> work(random));
    }

    /** Replaces the group's process, if it has one. */
    ConsumedReader startReader(String group) {
        stopReader(group);
        ConsumedReader reader = new ConsumedReader(cluster, machine, group + "-" + ++started, group, this);
        readers.put(group, reader);
        return reader;
    }

    /** Kills the group's process. */
    void stopReader(String group) {
        ConsumedReader reader = readers.get(group);
        if (reader != null && !reader.isDead()) {
            reader.kill();
        }
    }

    private void send() {
        writes++;
        pending++;
        try {
            producer.send(TOPIC, 0, null, new byte[100], (position, failure) -> pending--);
        } catch (BackPressureException full) {
            pending--;
        }
    }

    void write(int count) {
        for (int i = 0; i < count; i++) {
            send();
            await("L-02", "the outcome of a write", () -> pending == 0);
        }
    }

    /** Called once a group has its partition, and before each of its commits is sent. */
    void onCommit(String group, long offset) {
        committed.merge(group, offset, Math::max);
        deletableBelow = Math.max(
                deletableBelow, committed.values().stream().min(Long::compare).orElseThrow());
    }

    /** A group has been told that the records below an offset are gone, and has not read them. */
    void onGone(String group, long belowOffset) {
        if (belowOffset > deletableBelow) {
            violate("group " + group + " finds unread records gone: below=" + belowOffset);
        }
    }

    private void check() {
        for (SimBroker broker : cluster.brokers()) {
            if (logStart(broker) > deletableBelow) {
                violate("broker " + broker.id + " has deleted unread records: logStart=" + logStart(broker));
            }
        }
        run(CHECK_NS, this::check);
    }

    /** A declared loss of the groups topic can take a whole group with it. */
    private void violate(String text) {
        cluster.oracle()
                .repairs()
                .failUnlessLost(new SimViolation(
                        "D-18", text + ", deletableBelow=" + deletableBelow + ", committed=" + committed));
    }

    /** Runs every group, and waits until all replicas have deleted everything. The faults must have ended. */
    void finish() {
        writes = WRITES;
        List.copyOf(readers.keySet()).forEach(this::startReader);
        write(1);
        await(
                "L-22",
                "the deletion of all consumed records",
                () -> hasLoss()
                        || state().assignment().stream()
                                .map(cluster::broker)
                                .allMatch(broker -> views(broker).anyMatch(ConsumedWorkload::isEmpty)));
        readers.keySet().forEach(this::stopReader);
    }

    private boolean hasLoss() {
        return Stream.of(TOPIC, GroupsTopic.NAME)
                .flatMap(cluster.oracle().admin()::statesOf)
                .anyMatch(record -> record.lossEpoch() >= 0);
    }

    private static boolean isEmpty(ReplicaView view) {
        return view.logStartOffset() == view.logEndOffset();
    }

    UUID topicId() {
        return cluster.oracle().admin().idOf(TOPIC);
    }

    SeenRecord state() {
        return cluster.oracle().admin().stateOf(TOPIC, 0);
    }

    SimBroker leader() {
        return cluster.broker(Math.max(1, state().leader().broker()));
    }

    long logStart(SimBroker broker) {
        return views(broker).mapToLong(ReplicaView::logStartOffset).max().orElse(0);
    }

    private Stream<ReplicaView> views(SimBroker broker) {
        return broker.replicas(topicId()).stream();
    }

    void await(String invariant, String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, condition)) {
            List<ReplicaView> replicas = new ArrayList<>();
            cluster.brokers().forEach(broker -> views(broker).forEach(replicas::add));
            throw new SimViolation(
                    invariant,
                    "timed out on the topic " + TOPIC + ", waiting for " + what + ": " + state() + ", committed="
                            + committed + ", " + replicas);
        }
    }
}
