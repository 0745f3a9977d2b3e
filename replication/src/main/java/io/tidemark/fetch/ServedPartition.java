package io.tidemark.fetch;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.metrics.internal.Traffic;
import io.tidemark.partition.ConsumedDeletion;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ReplicaCompaction;
import io.tidemark.partition.TransactionTable;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state for serving fetches and consumer reads of a partition. Owned by the progress stage. */
public final class ServedPartition {
    /** How long pages that were just read or written are assumed to stay in memory. */
    private static final long RECENT_NS = 1_000_000_000L;

    final PartitionId id;
    final Log log;

    private final TransactionTable transactions;
    private final Object owner;
    private final long openedEndOffset;
    private final ReplicaCompaction compaction = new ReplicaCompaction();
    final ArrayList<FetchEntry> entries = new ArrayList<>(2);
    final ArrayList<ParkedConsume> parked = new ArrayList<>(0);

    private @Nullable PartitionLeader leader;
    private @Nullable FollowedPartition followed;
    private int leaderEpoch = -1;

    /** The incarnation of this broker in the last fetch between this replica and another one, or -1. */
    private long replicatedIncarnation = -1;

    /** Replaced by a truncation, which invalidates what is known of the log's transactions. */
    private Object history = new Object();

    /** Everything from this offset on was read or appended at {@link #tailNs} or later. */
    private long tailOffset = Long.MAX_VALUE;

    private long tailNs;
    private Traffic traffic = new Traffic();

    /** Null unless this broker leads, and the topic deletes consumed records. */
    private @Nullable ConsumedDeletion consumed;

    /** The end of the consumed records that maintenance is about to delete. */
    private long hiddenBelow;

    private volatile FollowerOffsets followers = new FollowerOffsets(0);
    // The partition's place and time in ParkedPartitions.
    int parkedIndex = ParkedPartitions.ABSENT;
    long parkedDueNs;

    /** Whether {@link ConsumeService} lists the partition as changed in this batch. */
    boolean listedMoved;

    public ServedPartition(PartitionId id, Log log, TransactionTable transactions, Object owner) {
        this.id = id;
        this.log = log;
        this.transactions = transactions;
        this.owner = owner;
        this.openedEndOffset = log.logEndOffset();
        compaction.onCleanedEverywhere(log.replica().appliedTombstoneLimit());
    }

    /** Returns the opaque object passed to the constructor. */
    public Object owner() {
        return owner;
    }

    /** Starts serving. The leader must already have begun the epoch. */
    public void lead(PartitionLeader newLeader, int epoch) {
        leader = newLeader;
        followed = null;
        tailOffset = Long.MAX_VALUE;
        followers = new FollowerOffsets(newLeader.epochStartOffset());
        consumed = null;
        leaderEpoch = epoch;
    }

    /** Stops serving and records the current epoch, or -1 if it is unknown. */
    public void resign(int epoch) {
        consumed = null;
        leader = null;
        followed = null;
        leaderEpoch = epoch;
    }

    /** Lets consumers read from this broker as a follower, until the next change of role. */
    public void follow(FollowedPartition source) {
        followed = source;
        hiddenBelow = 0;
    }

    /** Notes that a fetch between this replica and another one has succeeded, in either role. */
    public void onReplicated(long incarnation) {
        replicatedIncarnation = incarnation;
    }

    /** Returns false if the replica has been alone since its log was opened. */
    public boolean hasReplicated() {
        return replicatedIncarnation >= 0;
    }

    /** Returns false if the replica has been alone since its broker registered with this incarnation. */
    public boolean hasReplicatedAs(long incarnation) {
        return replicatedIncarnation == incarnation;
    }

    /** Returns null unless this broker is a follower. */
    @Nullable
    FollowedPartition followed() {
        return followed;
    }

    /** Returns whether the log is known to end where its last batch does. One that Kafka compacted need not. */
    boolean endsWithBatch() {
        return log.logEndOffset() != openedEndOffset;
    }

    /** Returns the offset below which followers delete. It leaves out what this broker has only evicted (R36). */
    public long partitionStartOffset() {
        return log.replica().retention().partitionStartOffset();
    }

    /** A follower hides what its leader has deleted, and a leader what it has decided to delete (R43). */
    public long logStartForClients() {
        return Math.max(
                log.logStartOffset(),
                followed == null ? hiddenBelow : followed.reads().leaderLogStartOffset());
    }

    /** Hides the records at once, because a new group could otherwise start at one of them before they go. */
    public void deleteConsumed(long belowOffset) {
        log.replica().scheduleDeleteBefore(belowOffset);
        hiddenBelow = Math.max(hiddenBelow, belowOffset);
    }

    public long hiddenBelow() {
        return hiddenBelow;
    }

    /** Reports the clients' reads until the next change of role, or until this is called with null. */
    public void reportReadsTo(@Nullable ConsumedDeletion deletion) {
        consumed = deletion;
    }

    /** See {@link ConsumedDeletion#admitRead}. */
    public boolean admitRead(long offset) {
        return consumed == null || consumed.admitRead(offset);
    }

    /**
     * Detects a reader that has read records this replica lacks, as after an unclean election (KIP-320). One that has
     * already read from the current epoch needs no lookup.
     *
     * @param epoch that of the record before the position, or -1
     * @return the last common epoch and its end in this log, or null if no divergence can be detected
     */
    public @Nullable EpochEnd findDivergence(long position, int epoch) {
        if (epoch < 0 || epoch >= leaderEpoch) {
            return null;
        }
        EpochEnd end = log.replica().endOffsetForEpoch(epoch);
        boolean isUnknown = end.epoch() != epoch && end.epoch() != Log.NO_EPOCH;
        return isUnknown || end.endOffset() < position ? end : null;
    }

    /** Returns the high watermark that replies may report, or -1. */
    long endOffsetForClients() {
        if (leader != null) {
            return leader.endOffsetForClients();
        }
        return followed == null ? -1 : followed.reads().highWatermark();
    }

    /** Returns the last stable offset for a high watermark. Deleted records hold nothing back. */
    public long stableOffset(long highWatermark) {
        long stable = transactions.stableOffset(highWatermark);
        return stable == highWatermark ? stable : Math.min(highWatermark, Math.max(stable, logStartForClients()));
    }

    /** Returns how many transactions the partition's lane may have open. */
    long openTransactionsMax() {
        return transactions.openMax();
    }

    public void onTruncated() {
        history = new Object();
    }

    Object history() {
        return history;
    }

    /** Returns null unless this broker is the leader. */
    public @Nullable PartitionLeader leader() {
        return leader;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns whether a read needs no test of its pages, which spares tailing readers the system calls. */
    boolean isInRecentTail(long offset, long nowNs) {
        return offset >= tailOffset && nowNs - tailNs < RECENT_NS;
    }

    void onRead(LogSlice slice, long nowNs) {
        if (!isInRecentTail(slice.baseOffset(), nowNs) && slice.nextOffset() >= log.logEndOffset()) {
            tailOffset = slice.baseOffset();
            tailNs = nowNs;
        }
    }

    public Traffic traffic() {
        return traffic;
    }

    public void countIn(Traffic ofTopic) {
        traffic = ofTopic;
    }

    /** Returns the followers of the last epoch that this broker led. Thread-safe. */
    public FollowerOffsets followers() {
        return followers;
    }

    public ReplicaCompaction compaction() {
        return compaction;
    }

    /** Returns an offset below which no tombstone deletes a value that this replica can still serve. */
    long safeBelow() {
        return Math.max(Math.max(log.cleanedOffset(), log.tombstonesRemovedBelow()), compaction.tombstoneLimit());
    }

    /** Raises the tombstone limit to the lowest cleaned offset of all replicas, and returns whether it rose. */
    public boolean advanceTombstoneLimit(PartitionState state) {
        if (!log.config().cleanupPolicy().compacts()) {
            return false;
        }
        int self = state.leader().broker();
        // Replicas outside the ISR count too. One that missed a tombstone would keep the deleted value (R19).
        long followers = Math.min(cleanedByAll(state.assignment(), self), cleanedByAll(state.adding(), self));
        boolean hasRisen = compaction.onCleanedEverywhere(Math.min(log.cleanedOffset(), followers));
        if (hasRisen) {
            log.replica().limitTombstoneRemoval(compaction.tombstoneLimit());
        }
        return hasRisen;
    }

    private long cleanedByAll(List<Integer> brokers, int self) {
        long lowest = Long.MAX_VALUE;
        for (int i = 0; i < brokers.size(); i++) {
            if (brokers.get(i) != self) {
                lowest = Math.min(lowest, cleanedBy(brokers.get(i)));
            }
        }
        return lowest;
    }

    /** Returns 0 unless the follower has a valid fetch of this epoch. */
    private long cleanedBy(int broker) {
        FetchEntry fetch = newestFetchOf(broker);
        return fetch == null || fetch.code != ErrorCode.NONE ? 0 : fetch.cleanedOffset;
    }

    /** Returns the fetch of this epoch from the follower's newest session, or null. Older sessions may linger. */
    @Nullable
    FetchEntry newestFetchOf(int broker) {
        FetchEntry newest = null;
        for (int i = 0; i < entries.size(); i++) {
            FetchEntry entry = entries.get(i);
            if (entry.session.broker == broker
                    && entry.leaderEpoch == leaderEpoch
                    && (newest == null || entry.session.incarnation >= newest.session.incarnation)) {
                newest = entry;
            }
        }
        return newest;
    }
}
