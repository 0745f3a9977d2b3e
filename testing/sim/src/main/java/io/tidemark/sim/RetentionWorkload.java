package io.tidemark.sim;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** A client that writes more to one partition than some brokers may keep. See {@link RetentionRules}. */
final class RetentionWorkload extends SimProcess {
    static final String TOPIC = "bulk";

    private static final long BOUND_NS = 180 * Scenario.SECOND_NS;
    private static final long CHECK_NS = 10_000_000L;
    private static final long PAUSE_NS = 32_000_000L;
    private static final long PATIENCE_NS = 20 * Scenario.SECOND_NS;
    private static final long LIMIT_BYTES = 320 * 1024;
    private static final int VALUE_BYTES = 900;
    private static final int WRITES = 1000;

    /** The topic under load must fit the lowest limit, because the oracle expects all of its records. */
    private static final int LOAD_RECORDS_MAX = 1000;

    private static final int LOAD_VALUE_BYTES_MAX = 100;

    final SteppedClient client;
    final RetentionRules rules;
    private final SimCluster cluster;
    private final Producer producer;
    private int writes;
    private int pending;

    /** Creates the topic; call before any fault. */
    RetentionWorkload(SimCluster cluster) {
        super(cluster.world(), new SimMachine(TOPIC), TOPIC);
        this.cluster = cluster;
        rules = new RetentionRules(cluster);
        cluster.network().add(machine);
        client = startClient(cluster);
        // A size limit deletes from such a topic last.
        await("L-01", "unlimited retention", client.alterTopic(SimClient.TOPIC, Map.of("retention.ms", "-1"))::isDone);
        cluster.createTopic(NewTopic.builder(TOPIC).partitions(1).setting("segment.bytes", "32768"));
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

    /** Gives brokers unequal size limits if the seed runs this workload, and returns whether it does. */
    static boolean limitBrokers(SimCluster cluster, long seed) {
        if ((seed % 10 != 1 && seed % 20 != 8) || cluster.world().parameters().valueBytesMax() > LOAD_VALUE_BYTES_MAX) {
            return false;
        }
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed0e01L);
        for (SimBroker broker : cluster.brokers()) {
            if (random.nextInt(5) < 3) {
                cluster.sizeLimits.put(broker.id, LIMIT_BYTES * (1 + random.nextInt(3) / 2));
            }
        }
        return true;
    }

    static RetentionWorkload start(SimCluster cluster, long seed) {
        RetentionWorkload workload = new RetentionWorkload(cluster);
        workload.work(new SplittableRandom(seed ^ 0x5eed0e02L));
        workload.releaseFollowers(false);
        return workload;
    }

    private void work(SplittableRandom random) {
        if (writes < WRITES) {
            send();
        }
        if (cluster.history().size() > LOAD_RECORDS_MAX) {
            cluster.allClients().forEach(SimClient::stopSending);
        }
        run(1 + random.nextLong(PAUSE_NS), () -> work(random));
    }

    /** Follows the advice of a follower that stays behind the leader's log start. */
    private void releaseFollowers(boolean wasBehind) {
        long start = view(leader()).map(ReplicaView::logStartOffset).orElse(0L);
        boolean isBehind = cluster.brokers().stream()
                .filter(broker -> !isInSync(broker))
                .flatMap(broker -> view(broker).stream())
                .anyMatch(view -> view.logStartOffset() < start && view.highWatermark() <= start);
        if (wasBehind && isBehind) {
            deleteRecords(start);
        }
        run(PATIENCE_NS, () -> releaseFollowers(isBehind));
    }

    void deleteRecords(long beforeOffset) {
        rules.allowDeletion(beforeOffset);
        var unused = client.deleteRecords(TOPIC, 0, beforeOffset);
    }

    void commit(int count) {
        for (int i = 0; i < count; i++) {
            send();
            await("L-02", "the outcome of a write", () -> pending == 0);
        }
    }

    private void send() {
        long sentMs = rules.nowMs();
        writes++;
        pending++;
        try {
            producer.send(TOPIC, 0, null, new byte[VALUE_BYTES], (position, failure) -> {
                pending--;
                if (position != null) {
                    rules.onAcknowledged(position.offset(), sentMs);
                }
            });
        } catch (BackPressureException full) {
            pending--;
        }
    }

    private void check() {
        rules.advanceClocks();
        cluster.brokers().forEach(broker -> view(broker).ifPresent(view -> rules.checkKept(broker, view, state())));
        run(CHECK_NS, this::check);
    }

    /** Checks the ages on all replicas, and the choice of the leader. The faults must have ended. */
    void finish() {
        for (int id : state().assignment()) {
            SimBroker broker = cluster.broker(id);
            await(
                    "D-16",
                    "the leader's ages on broker " + id,
                    () -> isInSync(broker)
                            && rules.hasAgesOf(
                                    view(broker).orElseThrow(), view(leader()).orElseThrow()));
            if (state().lossEpoch() < 0) {
                rules.checkNotTooOld(view(broker).orElseThrow());
            }
            if (!cluster.sizeLimits.containsKey(id)) {
                await(
                        "D-15",
                        "a leader with the records of broker " + id,
                        () -> logStart(leader()) <= logStart(broker));
            }
        }
    }

    SeenRecord state() {
        return cluster.oracle().admin().stateOf(TOPIC, 0);
    }

    SimBroker leader() {
        return cluster.broker(Math.max(1, state().leader().broker()));
    }

    boolean isInSync(SimBroker broker) {
        return view(broker)
                .filter(view -> SeenRecord.incarnationIn(state().isr(), broker.id) == view.incarnation())
                .isPresent();
    }

    long logStart(SimBroker broker) {
        return view(broker).map(ReplicaView::logStartOffset).orElse(-1L);
    }

    private Optional<ReplicaView> view(SimBroker broker) {
        return broker.replicas(cluster.oracle().admin().idOf(TOPIC)).stream().findFirst();
    }

    void await(String invariant, String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, condition)) {
            throw new SimViolation(invariant, "timed out on the topic " + TOPIC + ", waiting for " + what);
        }
    }
}
