package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.client.NewTopic;
import io.tidemark.log.TopicPartition;
import io.tidemark.pipeline.LaneView.ReplicaView;
import io.tidemark.sim.TransactionRules.Write;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Two topics for transactions, a reader of committed records, and optionally workers and writers that are paused,
 * killed and fenced. Checks T-01 to T-03 until an election declares a loss.
 */
final class TransactionWorkload {
    static final String OUTPUT = "output";
    static final int PARTITIONS = 3;
    static final TopicPartition TABLE = new TopicPartition("table", 0);
    static final List<String> TOPICS = List.of(OUTPUT, TABLE.topic());

    /** The key of a record that is no worker's copy. */
    static final int NO_COPY = -1;

    private static final int WORKERS = 2;
    private static final int FAULT_STEPS = 120;
    private static final long BOUND_NS = 180 * SECOND_NS;

    final SimCluster cluster;
    final TransactionRules rules = new TransactionRules(this::report);
    final FencingRules fencing;
    final TransactionReader reader;

    private final List<TransactionWorker> workers = new ArrayList<>();
    private final List<TransactionWorker> zombies = new ArrayList<>();
    private @Nullable TransactionWriters writers;
    private int machines;
    private int steps;

    /** Creates the topics; call before any fault. */
    TransactionWorkload(SimCluster cluster) {
        this.cluster = cluster;
        fencing = new FencingRules(cluster);
        cluster.createTopic(NewTopic.builder(OUTPUT).partitions(PARTITIONS).setting("segment.bytes", "4096"));
        cluster.createTopic(NewTopic.builder(TABLE.topic())
                .partitions(1)
                .setting("cleanup.policy", "compact")
                .setting("segment.bytes", "2048")
                .setting("segment.ms", "1000")
                .setting("delete.retention.ms", "0")
                .setting("min.cleanable.dirty.ratio", "0"));
        reader = new TransactionReader(this, TOPICS, rules::onRead);
    }

    /** Starts the workers, the writers and their faults. */
    static TransactionWorkload start(SimCluster cluster, long seed) {
        TransactionWorkload workload = new TransactionWorkload(cluster);
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed07a0L);
        for (int i = 0; i < WORKERS; i++) {
            workload.addWorker(random);
        }
        workload.writers = new TransactionWriters(workload, random);
        workload.step(random);
        return workload;
    }

    void addWorker(SplittableRandom random) {
        workers.add(new TransactionWorker(this, "copier" + workers.size(), random));
    }

    static TopicPartition output(int partition) {
        return new TopicPartition(OUTPUT, partition);
    }

    SimMachine nextMachine() {
        return cluster.clients().get(machines++ % cluster.clientCount()).machine;
    }

    private void step(SplittableRandom random) {
        if (workers.isEmpty()) {
            return;
        }
        int index = random.nextInt(WORKERS);
        TransactionWorker worker = workers.get(index);
        int fault = steps++ < FAULT_STEPS ? random.nextInt(40) : Integer.MAX_VALUE;
        if (writers != null && steps <= FAULT_STEPS) {
            writers.disturb();
        }
        if (fault == 0) {
            worker.pause(random.nextLong(10 * SECOND_NS));
        } else if (fault == 1) {
            worker.pause(random.nextLong(4 * SECOND_NS));
            zombies.add(worker);
            workers.set(index, new TransactionWorker(this, worker.id, random));
        } else if (fault == 2 || worker.isDead()) {
            worker.kill();
            // Under another id, only the timeout ends its transaction.
            workers.set(index, new TransactionWorker(this, random.nextBoolean() ? worker.id : "next" + steps, random));
        }
        cluster.world().scheduler().after(SECOND_NS / 4, () -> step(random));
    }

    /** Waits until the workers have copied everything, and checks the topics. Faults and load must have ended. */
    void finish() {
        steps = Math.max(steps, FAULT_STEPS);
        if (writers != null) {
            writers.finish();
        }
        if (!workers.isEmpty()) {
            awaitOffsets();
        }
        boolean hadWorkers = !workers.isEmpty();
        Stream.concat(workers.stream(), zombies.stream()).forEach(TransactionWorker::kill);
        workers.clear();
        await("the reader at the end of the logs", reader::isAtEnd);
        reader.kill();
        rules.checkAllOrNone(TABLE.topic());
        if (hadWorkers) {
            checkCopies();
        }
        Map<Integer, Write> latest = new TreeMap<>();
        TransactionReader late = new TransactionReader(
                this, List.of(TABLE.topic()), record -> latest.put(rules.writeOf(record).key, rules.writeOf(record)));
        await("a new reader at the end of the compacted log", late::isAtEnd);
        late.kill();
        rules.checkLatest(TABLE.topic(), latest);
        reached(cluster.hasDeclaredLoss() ? "transactions after a declared loss" : "transactions checked");
    }

    /** Waits until the workers have committed the end of each partition. */
    void awaitOffsets() {
        Map<Integer, Long> ends = new TreeMap<>();
        cluster.oracle().models().forEach((partition, model) -> ends.put(partition, model.committedEnd()));
        ends.values().removeIf(end -> end == 0);
        Map<Integer, Long> stored = new TreeMap<>();
        for (int round = 0; !stored.equals(ends) && !cluster.hasDeclaredLoss(); round++) {
            Map<Integer, Long> before = Map.copyOf(stored);
            Scenario.demand("T-03", round < 240, "the workers catch up: ends=" + ends + ", committed=" + stored);
            var done = cluster.clients()
                    .get(0)
                    .client()
                    .group(new GroupRequest.FetchOffsets(TransactionWorker.GROUP))
                    .thenAccept(reply -> reply.offsets().stream()
                            .filter(at -> at.offset() > 0)
                            .forEach(at -> stored.put(at.partition(), at.offset())));
            cluster.runFor(SECOND_NS / 2);
            cluster.await(10 * SECOND_NS, done::isDone);
            // A backlog may take any time, as long as it shrinks.
            round = stored.equals(before) ? round : 0;
        }
    }

    private void checkCopies() {
        Map<Integer, Integer> copies = new TreeMap<>();
        rules.visible(OUTPUT).forEach(write -> copies.merge(write.key, 1, Integer::sum));
        cluster.oracle().models().forEach((partition, model) -> {
            for (long offset = 0; offset < model.committedEnd(); offset++) {
                int count = copies.getOrDefault(TransactionWorker.keyOf(partition, offset), 0);
                if (count != 1) {
                    report(new SimViolation(
                            "T-02",
                            "a record was not copied once: partition=" + partition + ", offset=" + offset + ", copies="
                                    + count));
                }
            }
        });
    }

    SimBroker leaderOf(TopicPartition partition) {
        return cluster.broker(stateOf(partition).leader().broker());
    }

    private SeenRecord stateOf(TopicPartition partition) {
        return cluster.oracle().admin().stateOf(partition.topic(), partition.partition());
    }

    /** Returns the end of the leader's log, or -1 without a leader. */
    long logEnd(TopicPartition partition) {
        return stateOf(partition).leader().broker() < 0
                ? -1
                : leaderOf(partition).replicas(cluster.oracle().admin().idOf(partition.topic())).stream()
                        .filter(view -> view.partition() == partition.partition())
                        .mapToLong(ReplicaView::logEndOffset)
                        .findFirst()
                        .orElse(-1);
    }

    void reached(String state) {
        cluster.oracle().sometimes().reached(state);
    }

    void report(SimViolation violation) {
        cluster.oracle().repairs().failUnlessLost(violation);
    }

    void await(String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, () -> cluster.hasDeclaredLoss() || condition.getAsBoolean())) {
            throw new SimViolation("T-03", "timed out waiting for " + what);
        }
    }
}
