package io.tidemark.tools.soak;

import io.tidemark.client.Admin;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Waits until all brokers are registered, all ISRs are full, all embedded members vote and every partition acknowledges
 * records.
 */
record Recovery(SoakCluster cluster, Admin admin, CheckedLoad load) {
    /** One check is not enough, because a broker's view can be stale. */
    private static final int CONSECUTIVE_CHECKS = 4;

    void await() {
        long startNs = Machine.nanoTime();
        int passed = 0;
        while (passed < CONSECUTIVE_CHECKS) {
            Machine.delay(Duration.ofMillis(300));
            cluster.requireNoCrash();
            load.requireNoFailure();
            List<String> problems = problems(startNs);
            passed = problems.isEmpty() ? passed + 1 : 0;
            if (passed == 0 && Machine.nanoTime() - startNs > Server.TIMEOUT.toNanos()) {
                throw new CommandFailure("the cluster did not recover: timeout=" + Server.TIMEOUT.toSeconds() + "s; "
                        + String.join("; ", problems));
            }
        }
    }

    private List<String> problems(long sinceNs) {
        List<String> problems = new ArrayList<>();
        if (!load.gaps().allAcknowledgedSince(sinceNs)) {
            problems.add("a partition acknowledges no records: " + load.progress());
        }
        try {
            ClusterDescription view = admin.describeCluster();
            if (view.brokers().size() < FaultPlan.NODES) {
                problems.add("a broker is not registered: brokers=" + view.brokers());
            }
            if (cluster.service() instanceof EmbeddedMembers) {
                for (int id : SoakCluster.IDS) {
                    List<EnsembleMember> members = admin.ensembleMembers(id);
                    if (members.stream()
                                    .filter(member -> member.state().isVoting())
                                    .count()
                            != FaultPlan.NODES) {
                        problems.add("broker " + id + " misses a member: members=" + members);
                    }
                }
            }
            for (TopicDescription topic : admin.describeTopics()) {
                for (PartitionDescription partition : topic.partitions()) {
                    if (view.isOffline(partition) || partition.isUnderReplicated()) {
                        problems.add("topic=" + topic.name() + ", state=" + partition);
                    }
                }
            }
        } catch (TidemarkException e) {
            problems.add(e.toString());
        }
        return problems;
    }
}
