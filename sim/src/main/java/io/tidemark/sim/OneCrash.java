package io.tidemark.sim;

import java.util.Map;
import java.util.TreeMap;

/**
 * L-16: when one broker of a whole cluster dies, and nothing else happens, each partition takes records again before
 * its session and the time of an election are over.
 */
final class OneCrash {
    static final long NOT_MEASURED = -1;

    private static final long ELECTION_NS = 1_000_000_000L;

    private final SimCluster cluster;
    private final Map<Integer, History.Sent> sent = new TreeMap<>();

    private OneCrash(SimCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Kills a broker of a cluster at rest, measures, and starts it again. Does nothing where the loss of one replica
     * has to stop a partition.
     *
     * @return how long it took until all partitions had taken records, {@link #NOT_MEASURED} if nothing was done
     */
    static long judge(SimCluster cluster) {
        boolean mayGoOn = cluster.oracle().models().values().stream()
                .map(model -> model.record)
                .allMatch(record ->
                        record != null && record.minIsr() < record.assignment().size());
        return mayGoOn ? new OneCrash(cluster).run() : NOT_MEASURED;
    }

    private long run() {
        SimScheduler scheduler = cluster.world().scheduler();
        SimBroker victim = cluster.brokers()
                .get(cluster.world().random().nextInt(cluster.brokers().size()));
        long killedNs = scheduler.nowNs();
        victim.kill();
        cluster.oracle().onDied(victim);
        cluster.world().trace().line("broker " + victim.id + " dies alone");
        long boundNs = cluster.world().knobs().sessionTtl().toNanos() + ELECTION_NS;
        if (!cluster.await(boundNs, this::isAllTaken)) {
            throw new SimViolation(
                    "L-16",
                    "a partition takes no records after one crash: victim=" + victim.id + ", boundMs="
                            + boundNs / 1_000_000 + ", sent=" + sent.values());
        }
        long gapNs = scheduler.nowNs() - killedNs;
        cluster.network().poweredOn(victim.machine);
        if (!victim.start()) {
            throw new SimViolation("L-01", "broker " + victim.id + " does not start after it was killed");
        }
        return gapNs;
    }

    /** Whether each partition has acknowledged a record; what was given up is sent anew, as users do. */
    private boolean isAllTaken() {
        boolean all = true;
        for (int partition : cluster.oracle().models().keySet()) {
            History.Sent last = sent.get(partition);
            if (last == null || (last.outcome != History.Outcome.PENDING && last.outcome != History.Outcome.OK)) {
                last = cluster.clients().get(0).sendTo(partition);
                sent.put(partition, last);
            }
            all &= last.outcome == History.Outcome.OK;
        }
        return all;
    }
}
