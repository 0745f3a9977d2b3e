package io.tidemark.conductor;

import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.log.retention.Eviction;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.wire.ReplicaNotice;
import io.tidemark.wire.ReplicaNotice.Kind;
import java.util.EnumMap;
import java.util.Map;

/** Adds the {@linkplain ReplicaNotice notices} about a broker's replicas to the counters of one reply. */
final class ReplicaNotices {
    private final Replica self;
    private final Map<String, Long> counters;
    private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);

    private ReplicaNotices(Replica self, Map<String, Long> counters) {
        this.self = self;
        this.counters = counters;
    }

    static void addTo(Map<String, Long> counters, RoleDriver roles) {
        if (!roles.self().isNone()) {
            ReplicaNotices notices = new ReplicaNotices(roles.self(), counters);
            roles.forEachLog(notices::inspect, notices::inspectFailed);
        }
    }

    private void inspect(StoredPartition partition, LogHandle handle) {
        if (handle.isCorrupt()) {
            long toOffset = handle.gauge().lastCorruptOffset() + 1;
            add(Kind.CORRUPT, partition, handle.log().logStartOffset(), toOffset);
        }
        PartitionState state = partition.state();
        Eviction eviction = handle.log().replica().retention().eviction();
        if (eviction != null && state.isPreferredYielding() && state.yieldedBy().equals(self)) {
            add(Kind.EVICTED, partition, eviction.fromOffset(), eviction.toOffset());
        }
    }

    /** The broker replaces such a log by itself if another replica is in sync. */
    private void inspectFailed(StoredPartition partition) {
        if (partition.state().unmarkedIsr().stream().allMatch(member -> member.broker() == self.broker())) {
            add(Kind.FAILED, partition, 0, 0);
        }
    }

    private void add(Kind kind, StoredPartition partition, long fromOffset, long toOffset) {
        if (counts.merge(kind, 1, Integer::sum) <= ReplicaNotice.COUNT_MAX) {
            String topic = partition.topic().name();
            new ReplicaNotice(kind, self.broker(), topic, partition.id().partition(), fromOffset, toOffset)
                    .addTo(counters);
        }
    }
}
