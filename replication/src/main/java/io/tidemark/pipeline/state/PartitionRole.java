package io.tidemark.pipeline.state;

import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import org.jspecify.annotations.Nullable;

/** This broker's current role for a partition. */
public enum PartitionRole {
    /** The broker is fenced or not a replica, its log has failed, or there is no leader. */
    NONE,
    LEADER,
    FOLLOWER;

    /** Returns the process's role, which is NONE if another incarnation of the same broker is the leader (R6). */
    public static PartitionRole of(PartitionState state, Replica self) {
        if (state.leader().equals(self)) {
            return LEADER;
        }
        boolean follows =
                !state.leader().isNone() && state.leader().broker() != self.broker() && state.isReplica(self.broker());
        return follows ? FOLLOWER : NONE;
    }

    /** Returns whether the role or leader epoch differs from the previously applied state, if any. */
    public boolean isBegunBy(PartitionState state, @Nullable PartitionState known, PartitionRole before) {
        return known == null || known.leaderEpoch() != state.leaderEpoch() || this != before;
    }
}
