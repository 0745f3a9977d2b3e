package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Gives fsyncs a duration, and checks L-19: a cluster whose disks are only slow keeps its leaders. A step is atomic, so
 * its agent waits for its fsyncs afterwards, one by one, while the other agents run.
 */
final class SlowDisks {
    private static final long BUSY_FSYNC_MAX_NS = 40_000_000L;

    /** Below the shortest timeout of a watchdog, which two such fsyncs exceed. */
    private static final long SLOW_FSYNC_NS = 1_200_000_000L;

    private static final int ROUNDS = 8;

    private SlowDisks() {}

    static boolean areIn(long seed) {
        return seed % 20 == 12 || seed % 20 == 18;
    }

    /** Gives each disk a speed of its own, at which the workload still advances. */
    static void vary(SimCluster cluster, long seed) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed510dL);
        cluster.brokers().forEach(broker -> broker.machine.fsyncNs = random.nextLong(BUSY_FSYNC_MAX_NS));
    }

    static void set(SimCluster cluster, long fsyncNs) {
        cluster.brokers().forEach(broker -> broker.machine.fsyncNs = fsyncNs);
    }

    /** Writes to every partition of a healthy cluster while all disks are very slow. */
    static void check(SimCluster cluster) {
        if (cluster.world().parameters().silenceMs() > 0) {
            // With this setting, the operator asks to replace a leader whose lane waits for so long (R13a).
            return;
        }
        List<?> before = leadersAndIncarnations(cluster);
        set(cluster, SLOW_FSYNC_NS);
        for (int round = 0; round < ROUNDS; round++) {
            cluster.oracle().models().keySet().forEach(cluster.clients().get(0)::sendTo);
            cluster.runFor(5 * SECOND_NS);
            List<?> after = leadersAndIncarnations(cluster);
            if (!after.equals(before)) {
                throw new SimViolation(
                        "L-19",
                        "slow disks changed a leader or fenced a broker: before=" + before + ", after=" + after);
            }
        }
        set(cluster, 0);
    }

    private static List<?> leadersAndIncarnations(SimCluster cluster) {
        return Stream.concat(
                        cluster.oracle().models().values().stream()
                                .map(model -> model.record == null
                                        ? "none"
                                        : model.record.leader() + " in epoch " + model.record.leaderEpoch()),
                        cluster.oracle().registered().values().stream()
                                .map(broker -> "incarnation " + broker.incarnation()))
                .toList();
    }
}
