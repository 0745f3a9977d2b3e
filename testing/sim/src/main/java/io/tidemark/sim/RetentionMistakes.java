package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * What an operator does to {@link RetentionWorkload}'s partition after the random faults, which seldom combine these
 * steps: a replica is down while the others delete records, and may then be elected uncleanly. After each step, the
 * running replicas must recover without help (L-21).
 */
final class RetentionMistakes {
    private static final int WRITES_MAX = 400;

    private final SimCluster cluster;
    private final RetentionWorkload bulk;
    private final SplittableRandom random;

    RetentionMistakes(SimCluster cluster, RetentionWorkload bulk, long seed) {
        this.cluster = cluster;
        this.bulk = bulk;
        this.random = new SplittableRandom(seed ^ 0x5eed0e03L);
    }

    /** All brokers must be running, and are again afterwards. */
    void make() {
        List<SimBroker> others = new ArrayList<>(
                bulk.state().assignment().stream().map(cluster::broker).toList());
        SimBroker absent = others.remove(random.nextInt(others.size()));
        kill(absent);
        write();
        if (random.nextBoolean()) {
            var unused = bulk.deleteRecords(random.nextBoolean() ? bulk.logEnd() : random.nextLong(1 + bulk.logEnd()));
            cluster.runFor(SECOND_NS);
        }
        if (random.nextBoolean() && bulk.bootstrap.contains(absent.address())) {
            others.forEach(this::kill);
            start(absent);
            bulk.electUnclean(absent);
            while (!others.isEmpty()) {
                write();
                start(others.remove(random.nextInt(others.size())));
            }
        } else {
            start(absent);
        }
        write();
        var unusedElection = bulk.client.electPreferred(RetentionWorkload.TOPIC);
        cluster.runFor(random.nextLong(2 * SECOND_NS));
        bulk.awaitRecovery();
    }

    private void write() {
        bulk.awaitRecovery();
        if (bulk.isWritable()) {
            bulk.commit(random.nextInt(WRITES_MAX));
        }
        cluster.runFor(random.nextLong(SECOND_NS));
    }

    private void kill(SimBroker broker) {
        broker.kill();
        cluster.oracle().onDied(broker);
        bulk.await("L-21", "the end of a registration", () -> !isRegistered(broker));
    }

    private void start(SimBroker broker) {
        Scenario.demand("L-01", broker.start(), "broker " + broker.id + " starts");
        bulk.await("L-21", "a registration", () -> isRegistered(broker));
    }

    private boolean isRegistered(SimBroker broker) {
        return cluster.oracle().registered().containsKey(broker.id);
    }
}
