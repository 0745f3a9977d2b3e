package io.tidemark.sim;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.LogRecord;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that puts and deletes keys in a compacted partition. Once the cluster is idle, every replica and a new
 * consumer must arrive at the map that the acknowledgements describe (M-01, M-02).
 */
final class CompactionWorkload extends SimProcess {
    static final String TOPIC = "kv";

    private static final long BOUND_NS = 180 * Scenario.SECOND_NS;
    private static final long PAUSE_NS = 60_000_000L;
    private static final int WRITES = 600;
    private static final int VALUE_BYTES = 60;
    private static final int TOMBSTONE = -1;

    private final SimCluster cluster;
    private final SteppedClient client;
    private final Producer producer;
    /** The acknowledged write with the highest offset, by key. */
    private final Map<Integer, Write> acknowledged = new TreeMap<>();
    /** Keys with a write that may be anywhere in the log. */
    private final Set<Integer> uncertain = new HashSet<>();

    private int writes;
    private int pending;
    private boolean isStopped;

    private record Write(long offset, int value) {}

    /** Creates the topic; call before any fault. */
    CompactionWorkload(SimCluster cluster) {
        super(cluster.world(), new SimMachine(TOPIC), TOPIC);
        this.cluster = cluster;
        cluster.network().add(machine);
        client = startClient(cluster);
        createTopic();
        producer = client.producer(ProducerConfig.builder()
                .batchBytes(1024)
                .bufferBytes(256 * 1024)
                .blockTimeout(Duration.ZERO)
                .deliveryTimeout(Duration.ofSeconds(30))
                .build());
    }

    private void createTopic() {
        Parameters parameters = world.parameters();
        NewTopic topic = NewTopic.builder(TOPIC)
                .partitions(1)
                .replicationFactor(parameters.replicationFactor())
                .minIsr(parameters.minIsr())
                .durability(parameters.durability())
                .setting("cleanup.policy", "compact")
                .setting("segment.bytes", "2048")
                .setting("segment.ms", "2000")
                .setting("delete.retention.ms", "0")
                .setting("min.cleanable.dirty.ratio", "0")
                .build();
        for (int attempt = 0; client.partitions(TOPIC) == null; attempt++) {
            Scenario.demand("L-01", attempt < 20, "the compacted topic is created");
            await("a reply to the creation", client.createTopic(topic)::isDone);
            client.follow(TOPIC);
            cluster.await(Scenario.SECOND_NS, () -> client.partitions(TOPIC) != null);
        }
    }

    /** Writes to a moving range of keys, so that later writes do not hide an early error. */
    void work(SplittableRandom random) {
        if (!isStopped && writes < WRITES) {
            write(writes / 6 + random.nextInt(20), random.nextInt(3) == 0);
            run(1 + random.nextLong(PAUSE_NS), () -> work(random));
        }
    }

    void put(int key) {
        write(key, false);
        awaitOutcomes();
    }

    void delete(int key) {
        write(key, true);
        awaitOutcomes();
    }

    private void write(int key, boolean isTombstone) {
        int value = isTombstone ? TOMBSTONE : writes;
        writes++;
        pending++;
        try {
            producer.send(
                    TOPIC,
                    0,
                    bytes(key, Integer.BYTES),
                    isTombstone ? null : bytes(value, VALUE_BYTES),
                    (position, failure) -> {
                        pending--;
                        if (position == null || position.offset() < 0) {
                            uncertain.add(key);
                        } else {
                            acknowledged.merge(
                                    key, new Write(position.offset(), value), (a, b) -> a.offset > b.offset ? a : b);
                        }
                    });
        } catch (BackPressureException full) {
            pending--;
        }
    }

    private void awaitOutcomes() {
        await("the outcome of every write", () -> pending == 0);
    }

    /** Checks the replicas and a consumer. The faults must have ended. */
    void check() {
        isStopped = true;
        awaitOutcomes();
        await("all replicas in sync", this::isInSync);
        ReplicaView leader = view(leader());
        Map<Integer, Write> map = mapOf(leader());
        if (state().lossEpoch() < 0) {
            checkAcknowledged(map);
            for (int broker : state().assignment()) {
                requireSame("broker " + broker, map, mapOf(cluster.broker(broker)));
            }
        }
        if (records(leader()).size() < leader.logEndOffset()) {
            cluster.oracle().sometimes().reached("records removed by compaction");
        }
        requireSame("a consumer", map, consume(leader.logEndOffset()));
    }

    /** Checks that a replica has the leader's map. */
    void checkReplica(SimBroker broker) {
        await("all replicas in sync", this::isInSync);
        requireSame("broker " + broker.id, mapOf(leader()), mapOf(broker));
    }

    private void checkAcknowledged(Map<Integer, Write> map) {
        acknowledged.forEach((key, last) -> {
            Write found = map.get(key);
            boolean isLast = found == null ? last.value == TOMBSTONE : found.equals(last);
            if (!isLast && !(uncertain.contains(key) && (found == null || found.offset > last.offset))) {
                throw new SimViolation(
                        "M-01",
                        "a key lacks its last write: key=" + key + ", acknowledged=" + last + ", found=" + found);
            }
        });
    }

    private static void requireSame(String who, Map<Integer, Write> expected, Map<Integer, Write> found) {
        if (!expected.equals(found)) {
            throw new SimViolation("M-02", who + " disagrees with the leader: leader=" + expected + ", found=" + found);
        }
    }

    private Map<Integer, Write> consume(long endOffset) {
        // With no tombstone retention, a reader that overlaps a compaction could miss a deletion.
        await("a reply to the alteration", client.alterTopic(TOPIC, Map.of("delete.retention.ms", ""))::isDone);
        cluster.runFor(2 * Scenario.SECOND_NS);
        Consumer consumer = client.consumer(ConsumerConfig.builder().build());
        consumer.assign(TOPIC);
        consumer.seek(TOPIC, 0, 0);
        Map<Integer, Write> map = new TreeMap<>();
        await("the consumer at the end", () -> {
            consumer.poll(Duration.ZERO).forEach(record -> apply(map, record.offset(), record.key(), record.value()));
            return consumer.position(TOPIC, 0) >= endOffset;
        });
        return map;
    }

    private Map<Integer, Write> mapOf(SimBroker broker) {
        Map<Integer, Write> map = new TreeMap<>();
        for (LogRecord record : records(broker)) {
            apply(map, record.offset(), record.key().orElseThrow(), record.hasValue() ? record.value() : null);
        }
        return map;
    }

    private static void apply(Map<Integer, Write> map, long offset, byte @Nullable [] key, byte @Nullable [] value) {
        if (value == null) {
            map.remove(number(key));
        } else {
            map.put(number(key), new Write(offset, number(value)));
        }
    }

    /** Counts the stored values and tombstones of a key. */
    long count(SimBroker broker, int key) {
        return records(broker).stream()
                .filter(record -> number(record.key().orElseThrow()) == key)
                .count();
    }

    private List<LogRecord> records(SimBroker broker) {
        List<LogRecord> all = new ArrayList<>();
        broker.disk().withoutFaults(() -> all.addAll(view(broker).log().read(0, 2 * WRITES)));
        return all;
    }

    private boolean isInSync() {
        SeenRecord state = state();
        List<ReplicaView> views = state.assignment().stream()
                .flatMap(broker -> views(cluster.broker(broker)).stream())
                .toList();
        return state.isr().size() == state.assignment().size()
                && views.size() == state.isr().size()
                && views.stream()
                        .allMatch(view -> !view.failed()
                                && view.highWatermark() == view.logEndOffset()
                                && view.logEndOffset() == views.get(0).logEndOffset());
    }

    SeenRecord state() {
        return cluster.oracle().admin().stateOf(TOPIC, 0);
    }

    SimBroker leader() {
        return cluster.broker(state().leader().broker());
    }

    private ReplicaView view(SimBroker broker) {
        return views(broker).get(0);
    }

    private List<ReplicaView> views(SimBroker broker) {
        return broker.replicas(cluster.oracle().admin().idOf(TOPIC));
    }

    void await(String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, condition)) {
            throw new SimViolation("M-03", "timed out on the compacted topic, waiting for " + what);
        }
    }

    private static byte[] bytes(int number, int length) {
        return ByteBuffer.allocate(length).putInt(number).array();
    }

    private static int number(byte @Nullable [] bytes) {
        return bytes == null ? TOMBSTONE : ByteBuffer.wrap(bytes).getInt();
    }
}
