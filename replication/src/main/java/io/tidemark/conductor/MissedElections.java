package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.partition.PartitionId;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this broker was elected by a controller that cannot reach it: followers fetch in an epoch that never
 * arrives. One report is checked at a time and others may be dropped, since followers retry and one read of the store
 * covers all partitions.
 *
 * <p>Suppose that broker 2 is elected in epoch 5, and that only broker 3 gets the update. Without this class, broker 2
 * would reject the fetches of broker 3 until it reads the store, after up to 30 s without an update.
 */
final class MissedElections {
    /** Followers often learn of an election slightly before the new leader. */
    private static final long GRACE_NS = TimeUnit.SECONDS.toNanos(2);

    private final ClusterView view;
    private volatile @Nullable Report reported;
    private @Nullable Report awaited;
    private long dueNs;

    private record Report(PartitionId id, int leaderEpoch) {}

    MissedElections(ClusterView view) {
        this.view = view;
    }

    /** Called by any thread. */
    void report(PartitionId id, int leaderEpoch) {
        if (reported == null) {
            reported = new Report(id, leaderEpoch);
        }
    }

    int tick(MetadataApplier metadata, long nowNs) {
        Report report = awaited;
        if (report == null) {
            awaited = reported;
            dueNs = nowNs + GRACE_NS;
            return 0;
        }
        StoredPartition known = view.partition(report.id());
        if (known != null && known.state().leaderEpoch() < report.leaderEpoch()) {
            if (dueNs - nowNs > 0) {
                return 0;
            }
            metadata.readAgain();
        }
        awaited = null;
        reported = null;
        return 1;
    }
}
