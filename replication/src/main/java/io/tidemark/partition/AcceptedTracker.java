package io.tidemark.partition;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a partition's {@link AcceptedRecords} while its leader is not handing over (R14b).
 *
 * <p>Such a leader normally lists no member as behind, so that any member can replace it after a crash. An embedded
 * ensemble may have no quorum by the time that the leader stops. The leader then lists the ELR in advance.
 *
 * <p>Owned by the progress stage. Allocates only for a proposal.
 */
final class AcceptedTracker {
    private final LeaderDecisions out;
    private long endOffset;
    /** Whether this leader has had a request with acks LEADER or NONE, or took over uncommitted records of one. */
    private boolean isInUse;

    AcceptedTracker(LeaderDecisions out) {
        this.out = out;
    }

    void begin(AcceptedRecords stored, long highWatermark, long logEndOffset) {
        // A leader that listed members in advance has accepted records beyond the stored offset.
        endOffset = stored.behind().isEmpty() ? Math.min(stored.endOffset(), logEndOffset) : logEndOffset;
        isInUse = endOffset > highWatermark;
    }

    long endOffset() {
        return endOffset;
    }

    void onAccepted(long offset) {
        isInUse |= offset > endOffset;
        endOffset = Math.max(endOffset, offset);
    }

    void onRejected() {
        isInUse = true;
    }

    /** Returns whether acks LEADER must wait for a state that lists the ELR. */
    boolean mustListFirst(@Nullable PartitionState state) {
        return state != null && listsInAdvance(state) && !state.accepted().lists(state.elr());
    }

    /** Returns the proposal with the right list. Creates one if there is none and the stored list is wrong. */
    @Nullable
    PartitionState complete(PartitionState stored, @Nullable PartitionState proposal) {
        PartitionState state = proposal == null ? stored : proposal;
        List<Replica> behind = isInUse && listsInAdvance(state) ? state.elr() : List.of();
        if (state.accepted().lists(behind)) {
            return proposal;
        }
        return state.withAccepted(
                new AcceptedRecords(
                        endOffset, behind.stream().map(Replica::broker).toList()),
                stored.partitionEpoch() + 1);
    }

    private boolean listsInAdvance(PartitionState state) {
        return !state.elr().isEmpty() && out.isStoreEmbedded();
    }
}
