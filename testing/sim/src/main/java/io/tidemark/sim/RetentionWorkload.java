package io.tidemark.sim;

import io.tidemark.client.BackPressureException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.pipeline.LaneView.ReplicaView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** A client that writes more to one partition than some brokers may keep. See {@link RetentionRules}. */
final class RetentionWorkload extends SimProcess {
    static final String TOPIC = "bulk";

    private static final long BOUND_NS = 180 * Scenario.SECOND_NS;
    private static final long CHECK_NS = 10_000_000L;
    private static final long PAUSE_NS = 32_000_000L;
    private static final long ATTEMPT_NS = 3 * Scenario.SECOND_NS;
    private static final int ATTEMPTS_MAX = 20;
    private static final int VALUE_BYTES = 900;
    private static final int WRITES = 1000;

    /** The topic under load must fit the lowest limit, because the oracle expects all of its records. */
    private static final int LOAD_RECORDS_MAX = 1000;

    private static final int LOAD_VALUE_BYTES_MAX = 100;

    final SteppedClient client;
    final RetentionRules rules;

    /** The client finds a broker at another address only through one of these. */
    final List<String> bootstrap;

    private final SimCluster cluster;
    private final Producer producer;
    private final Consumer consumer;
    private int writes;
    private int pending;

    /** Creates the topic; call before any fault. */
    RetentionWorkload(SimCluster cluster) {
        super(cluster.world(), new SimMachine(TOPIC), TOPIC);
        this.cluster = cluster;
        rules = new RetentionRules(cluster);
        cluster.network().add(machine);
        client = startClient(cluster);
        bootstrap = cluster.brokers().stream().map(SimBroker::address).toList();
        // A size limit deletes from such a topic last.
        Map<String, String> unlimited = Map.of("retention.ms", "-1", "retention.bytes", "-1");
        await("L-01", "unlimited retention", client.alterTopic(SimClient.TOPIC, unlimited)::isDone);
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
        consumer = client.consumer(ConsumerConfig.builder().build());
        consumer.assign(TOPIC);
        check();
    }

    /** Gives brokers limits that change at restarts if the seed runs this workload, and returns whether it does. */
    static boolean limitBrokers(SimCluster cluster, long seed) {
        if ((seed % 10 != 1 && seed % 20 != 8) || cluster.world().parameters().valueBytesMax() > LOAD_VALUE_BYTES_MAX) {
            return false;
        }
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed0e01L);
        BrokerLimits common = BrokerLimits.random(random);
        cluster.brokers().forEach(broker -> broker.limits = common);
        cluster.nextLimits = last -> switch (random.nextInt(6)) {
            case 0, 1 -> BrokerLimits.random(random);
            case 2 -> BrokerLimits.USUAL;
            default -> last;
        };
        return true;
    }

    static RetentionWorkload start(SimCluster cluster, long seed) {
        RetentionWorkload workload = new RetentionWorkload(cluster);
        workload.work(new SplittableRandom(seed ^ 0x5eed0e02L));
        return workload;
    }

    private void work(SplittableRandom random) {
        if (writes < WRITES) {
            send();
            if (random.nextInt(WRITES / 2) == 0) {
                var unused = deleteRecords(random.nextLong(1 + logEnd()));
            }
        }
        if (cluster.history().size() > LOAD_RECORDS_MAX) {
            cluster.allClients().forEach(SimClient::stopSending);
        }
        run(1 + random.nextLong(PAUSE_NS), () -> work(random));
    }

    CompletableFuture<Long> deleteRecords(long beforeOffset) {
        CompletableFuture<Long> deletion = client.deleteRecords(TOPIC, 0, beforeOffset);
        rules.allowDeletion(beforeOffset, deletion);
        return deletion;
    }

    /** The broker must be the only running replica. */
    void electUnclean(SimBroker broker) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX && !isInSync(broker); attempt++) {
            var unused = client.electUnclean(TOPIC);
            cluster.await(ATTEMPT_NS, () -> isInSync(broker));
        }
        Scenario.demand("L-01", isInSync(broker), "an unclean election of broker " + broker.id + ": " + state());
    }

    /** Checks that the running replicas join the ISR, and that a consumer can then read from the beginning (L-21). */
    void awaitRecovery() {
        await(
                "L-21",
                "an ISR of the running replicas",
                () -> state().assignment().stream()
                        .map(cluster::broker)
                        .allMatch(broker -> !broker.isRunning() || isInSync(broker)));
        for (int attempt = 0; isWritable() && !readsFromTheBeginning(); attempt++) {
            Scenario.demand("L-21", attempt < ATTEMPTS_MAX, "a read from the beginning ends: " + state());
        }
    }

    /** Below min ISR, a new leader cannot tell which records are committed (R4). */
    boolean isWritable() {
        return state().isr().size() >= state().minIsr();
    }

    private boolean readsFromTheBeginning() {
        consumer.seekToBeginning();
        commit(1);
        try {
            return cluster.await(ATTEMPT_NS, () -> !consumer.poll(Duration.ZERO).isEmpty());
        } catch (OffsetOutOfRangeException | RecordsLostException told) {
            return false;
        }
    }

    /** Returns the offset of the first record that a consumer gets. */
    long firstRead() {
        consumer.seekToBeginning();
        List<ConsumedRecord> read = new ArrayList<>();
        try {
            await("L-21", "a record", () -> read.addAll(consumer.poll(Duration.ZERO)));
        } catch (OffsetOutOfRangeException skipped) {
            throw new SimViolation("D-15", "the first records cannot be read", skipped);
        }
        return read.get(0).offset();
    }

    void commit(int count) {
        for (int i = 0; i < count; i++) {
            send();
            await("L-02", "the outcome of a write", () -> pending == 0);
        }
    }

    void send() {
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
        Map<SimBroker, ReplicaView> replicas = new LinkedHashMap<>();
        cluster.brokers().forEach(broker -> view(broker).ifPresent(view -> replicas.put(broker, view)));
        rules.checkKept(replicas, state());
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
            if (broker.limits.equals(BrokerLimits.USUAL)) {
                await(
                        "D-15",
                        "a leader with the records of broker " + id,
                        () -> logStart(leader()) <= Math.max(logStart(broker), rules.deletableBelow()));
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

    long partitionStart(SimBroker broker) {
        return view(broker)
                .map(view -> view.log().replica().retention().partitionStartOffset())
                .orElse(-1L);
    }

    long logEnd() {
        return view(leader()).map(ReplicaView::highWatermark).orElse(0L);
    }

    private Optional<ReplicaView> view(SimBroker broker) {
        return broker.replicas(cluster.oracle().admin().idOf(TOPIC)).stream().findFirst();
    }

    private String replicas() {
        StringBuilder text = new StringBuilder();
        for (SimBroker broker : cluster.brokers()) {
            view(broker)
                    .ifPresent(view -> text.append(
                            "; broker " + broker.id + ": " + broker.limits + ", logStart=" + view.logStartOffset()
                                    + ", " + view.log().replica().retention().eviction()));
        }
        return text.toString();
    }

    void await(String invariant, String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, condition)) {
            throw new SimViolation(
                    invariant,
                    "timed out on the topic " + TOPIC + ", waiting for " + what + ": " + state() + replicas());
        }
    }
}
