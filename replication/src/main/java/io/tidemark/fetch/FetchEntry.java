package io.tidemark.fetch;

import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.ReplicaStorage;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import org.jspecify.annotations.Nullable;

/**
 * One partition in a follower's fetch session. The entry is <em>armed</em> from the request that lists it until a reply
 * carries data or an error for it. It is then inactive until the follower lists it again. Owned by the progress stage.
 */
final class FetchEntry {
    private static final EpochEnd NOT_DIVERGED = new EpochEnd(-1, -1);

    final FetchSession session;
    final PartitionId id;
    final ColdRead cold = new ColdRead();
    final AgeReports ages = new AgeReports();
    final Kept kept = new Kept();
    final Sent sent = new Sent();
    final Rounds rounds = new Rounds();
    final WindowShare share = new WindowShare();
    /** Null if this broker does not host the partition. */
    @Nullable
    ServedPartition partition;

    int leaderEpoch;
    long fetchOffset;
    /** Where the reply starts. It is above {@link #fetchOffset} in a fetch ahead, and acknowledges nothing. */
    long readOffset;

    int lastFetchedEpoch;
    long cleanedOffset;

    ReplicaStorage storage = ReplicaStorage.WRITABLE;
    boolean armed;

    /** Whether consumers read from the follower, so that a new high watermark completes its parked fetch. */
    private boolean hasReaders;

    /** Has one bit for each {@link FetchSession.EntryQueue} that contains the entry. */
    int queues;

    ErrorCode code = ErrorCode.NONE;
    EpochEnd diverging = NOT_DIVERGED;
    /** The entry's share of the reply being built. */
    int payloadLength;
    /** Whether the last data sent was so little that the next may use a reply's spare room. */
    boolean isLight = true;

    /** What the follower keeps (R36). */
    static final class Kept {
        long logStartOffset;
        long limitBytes;
        /** See {@link FollowedPartition#yieldsAboveBytes}. */
        long yieldsAboveBytes;
    }

    /** What {@link PartitionReplies} last told the follower. */
    static final class Sent {
        /** The fetch offset when data was last sent, or -1. A later read from there suggests corruption. */
        long dataAt = -1;
        /** The high watermark that a follower with readers has, or -1 if it needs a reply in any case. */
        long knownHighWatermark = -1;

        long highWatermark = -1;
        long logStartOffset = -1;
        long tombstoneLimit;
    }

    /** The last of the {@link BarrierRounds} that was queued for the follower, and the last that it has confirmed. */
    static final class Rounds {
        long asked;
        int askedEpoch;
        long confirmed;
    }

    /** The entry's part in the {@link ProducerWindow}. */
    static final class WindowShare {
        long bytes;
        /** Whether the window ignores the entry. */
        boolean stalled;
        /** Whether data was sent while the replica was catching up, and it has not caught up since. */
        boolean joining;
    }

    FetchEntry(FetchSession session, PartitionId id) {
        this.session = session;
        this.id = id;
    }

    /** Arms the entry with the position in a request. */
    void onListed(FetchRequestDecoder.PartitionsDecoder listed) {
        long listedReadOffset = Math.max(listed.fetchOffset(), listed.readOffset());
        if (readOffset != listedReadOffset) {
            readOffset = listedReadOffset;
            cold.reset();
        }
        if (!hasReaders || listed.fetchOffset() <= fetchOffset || listed.leaderEpoch() != leaderEpoch) {
            // The fetch does not acknowledge a reply, so the follower may be waiting for a confirmation (R23).
            sent.knownHighWatermark = -1;
        }
        if (listed.leaderEpoch() != leaderEpoch) {
            ages.restart();
        } else if (listed.fetchOffset() == fetchOffset) {
            ages.repeatLast();
        }
        hasReaders = listed.hasReaders() == 1;
        kept.logStartOffset = listed.logStartOffset();
        kept.limitBytes = listed.limitBytes();
        kept.yieldsAboveBytes = listed.yieldsAboveBytes();
        leaderEpoch = listed.leaderEpoch();
        fetchOffset = listed.fetchOffset();
        lastFetchedEpoch = listed.lastFetchedEpoch();
        cleanedOffset = Math.max(0, listed.cleanedOffset());
        storage = listed.diskFull() == 1 ? ReplicaStorage.FULL : ReplicaStorage.WRITABLE;
        armed = true;
        share.stalled = storage == ReplicaStorage.FULL;
        // The follower may have discarded these offsets after an error or an epoch change, so they are sent again.
        sent.highWatermark = -1;
        sent.logStartOffset = -1;
    }

    /** Returns null unless this broker leads the partition. */
    @Nullable
    PartitionLeader leader() {
        return partition == null ? null : partition.leader();
    }

    /** Returns whether the follower waits for data, and no error is due. */
    boolean awaitsData() {
        return armed && code == ErrorCode.NONE;
    }

    /** Returns whether consumers at the follower wait for the leader's high watermark. */
    boolean hasNewsForReaders() {
        PartitionLeader leader = hasReaders ? leader() : null;
        return leader != null && leader.highWatermark() != sent.knownHighWatermark;
    }

    boolean isCatchingUp() {
        PartitionLeader leader = leader();
        return leader != null && leader.isCatchingUp(session.broker, fetchOffset);
    }

    /** Returns whether a reassignment is adding the replica, and it is still catching up. */
    boolean isBeingAdded() {
        PartitionLeader leader = leader();
        return leader != null && isCatchingUp() && leader.state().adding().contains(session.broker);
    }

    /** Returns whether the result makes the follower discard its whole log. */
    boolean discardsLog() {
        return code == ErrorCode.OFFSET_OUT_OF_RANGE || (code == ErrorCode.DIVERGED && diverging.epoch() < 0);
    }

    void setResult(ErrorCode newCode) {
        code = newCode;
        diverging = NOT_DIVERGED;
    }

    void setDiverged(EpochEnd end) {
        code = ErrorCode.DIVERGED;
        diverging = end;
    }
}
