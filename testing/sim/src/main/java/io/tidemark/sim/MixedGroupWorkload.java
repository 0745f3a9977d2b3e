package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Replaces the members of one group by members of either protocol, and pauses and kills them. Checks G-05 and G-04
 * until an election declares a loss.
 */
final class MixedGroupWorkload {
    static final int MEMBERS = 3;
    private static final int STEPS_MAX = 60;

    /** Who shares the group with members of the consumer protocol. Native and cooperative members cannot share one. */
    enum Mix {
        COOPERATIVE,
        NATIVE,
        /** Most members are native and let the coordinator assign, so the group often changes its protocol. */
        MOSTLY_INCREMENTAL
    }

    final SimCluster cluster;
    final SplittableRandom random;

    private final List<MixedMember> members = new ArrayList<>();
    private final Mix mix;

    private int started;
    private int steps;

    MixedGroupWorkload(SimCluster cluster, long seed, Mix mix) {
        this.cluster = cluster;
        random = new SplittableRandom(seed ^ 0x5eed0848L);
        this.mix = mix;
        IntStream.range(0, MEMBERS).forEach(index -> members.add(newMember(index)));
        step();
    }

    private MixedMember newMember(int index) {
        started++;
        if (mix == Mix.MOSTLY_INCREMENTAL && random.nextInt(4) > 0) {
            return new NativeMember.Incremental(this, started);
        }
        if (random.nextBoolean()) {
            return new IncrementalMember(this, started, index == 0 ? "static" : "");
        }
        return mix == Mix.COOPERATIVE ? new CooperativeMember(this, started) : new NativeMember(this, started);
    }

    private void step() {
        if (++steps > STEPS_MAX) {
            return;
        }
        int index = random.nextInt(MEMBERS);
        switch (random.nextInt(12)) {
            case 0 -> members.set(index, newMember(index)).kill();
            case 1 -> members.get(index).pause(random.nextLong(6 * SECOND_NS));
            case 2, 3, 4 -> members.set(index, newMember(index)).close();
            case 5, 6 -> {
                if (members.get(index) instanceof NativeMember.Incremental member) {
                    member.stayBusy(random.nextLong(5 * SECOND_NS));
                }
            }
            default -> {}
        }
        cluster.world().scheduler().after(SECOND_NS / 2, this::step);
    }

    List<TopicPartition> partitions() {
        return cluster.oracle().models().keySet().stream()
                .map(number -> new TopicPartition(SimClient.TOPIC, number))
                .toList();
    }

    void checkOwners() {
        Map<TopicPartition, String> owners = new HashMap<>();
        for (MixedMember member : members) {
            for (TopicPartition partition : member.certainPartitions()) {
                String other = owners.put(partition, member.name);
                if (other != null && !cluster.hasDeclaredLoss()) {
                    cluster.oracle()
                            .failLater(new SimViolation("G-05", other + " and " + member.name + " own " + partition));
                }
            }
        }
    }

    /** Ends the random changes, and waits until the members have equal shares of all partitions. */
    void settle() {
        steps = STEPS_MAX;
        cluster.await(30 * SECOND_NS, this::isSettled);
        demand("G-04", isSettled(), "the mixed group settles: " + members);
    }

    void pauseMember(int index, long forNs) {
        members.get(index).pause(forNs);
    }

    /** Waits until the group has settled, and then until its members have expired. */
    void finish() {
        settle();
        members.forEach(MixedMember::kill);
        cluster.runFor(2 * MixedMember.SESSION.toNanos());
    }

    private boolean isSettled() {
        IntSummaryStatistics shares = members.stream()
                .mapToInt(member -> member.certainPartitions().size())
                .summaryStatistics();
        return cluster.hasDeclaredLoss()
                || (shares.getSum() == partitions().size() && shares.getMax() - shares.getMin() <= 1);
    }
}
