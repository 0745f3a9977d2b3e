package io.tidemark.pipeline.progress;

import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.Successors;
import io.tidemark.pipeline.state.LanePartition;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when a leadership ends before the next leader is known to have the records that were acknowledged without a
 * commit. Collects the partitions of one batch of events into one line. Owned by the progress stage.
 */
final class UnreplicatedRecords {
    private static final Logger LOG = LoggerFactory.getLogger(UnreplicatedRecords.class);
    private static final int NAMED_MAX = 20;

    private final int brokerId;
    private final Findings replaced = new Findings();
    private final Findings stopped = new Findings();

    UnreplicatedRecords(int brokerId) {
        this.brokerId = brokerId;
    }

    /** Call before a partition takes the role that the state gives it. */
    void onNextEpoch(LanePartition partition, PartitionState next) {
        PartitionLeader leader = partition.progress.leader();
        if (leader != null && next.leader().broker() != brokerId) {
            replaced.add(partition, leader.unreplicatedAt(next.leader().broker()));
        }
    }

    /** Call before a partition loses its role without a successor. Any member may be elected, except by R14b. */
    void onStopped(LanePartition partition) {
        PartitionLeader leader = partition.progress.leader();
        if (leader != null) {
            long records = 0;
            for (int member : Successors.all(leader.state()).brokers()) {
                boolean isRunning = leader.registrations()
                        .contains(new Replica(member, leader.state().entryOf(member)));
                if (isRunning || !leader.state().accepted().behind().contains(member)) {
                    records = Math.max(records, leader.unreplicatedAt(member));
                }
            }
            stopped.add(partition, records);
        }
    }

    void flush() {
        if (replaced.partitions > 0) {
            LOG.warn(
                    "Records that broker {} acknowledged with acks LEADER or NONE may be lost: it was replaced as the"
                            + " leader before its successor had confirmed them; {}; use acks ALL for records that"
                            + " must survive a failover",
                    brokerId,
                    replaced.drain());
        }
        if (stopped.partitions > 0) {
            LOG.warn(
                    "Records that broker {} acknowledged with acks LEADER or NONE may be lost: it stops leading before"
                            + " every replica that can be elected has confirmed them; {}; if those replicas are"
                            + " slow, raise close.timeout.ms; use acks ALL for records that must survive a failover",
                    brokerId,
                    stopped.drain());
        }
    }

    private static final class Findings {
        private final List<String> named = new ArrayList<>();
        private int partitions;

        private void add(LanePartition partition, long records) {
            if (records > 0 && partitions++ < NAMED_MAX) {
                named.add(partition.log.partition() + "=" + records);
            }
        }

        private String drain() {
            String text = "partitions=" + partitions + ", recordsAtMost=" + named;
            named.clear();
            partitions = 0;
            return text;
        }
    }
}
