package io.tidemark.partition;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A leader's state machine: validates fetches, advances the high watermark and proposes ISR changes.
 * <ol>
 * <li>A fetch in this epoch acknowledges everything below its offset, for the incarnation that sent it. The caller
 * filters out diverging fetches.
 * <li>The high watermark is the lowest offset acknowledged in the maximal ISR (see {@link IsrTracker}). Each member
 * must have fetched in this epoch under the incarnation of its entry. It advances only while the stored ISR meets min
 * ISR and the ELR is empty.
 * <li>If {@link Durability#requiresFsync}, the leader counts only its flushed offset, and followers
 *       fsync before they fetch.
 * <li>An epoch starts at the leader's log end. Clients get no end offset until the high watermark reaches it.
 * <li>ISR changes are proposed one at a time. Time only triggers proposals; safety never depends on it.
 * <li>A fetch with an older epoch or incarnation has no effect. One with a newer epoch must be retried.
 * <li>Before a planned leader change, acks LEADER pauses until a successor has caught up ({@link HandoverPause}).
 * </ol>
 *
 * <p>Owned by the progress stage; not thread-safe. Times come from a monotonic clock that may wrap. {@link
 * #onFollowerFetch}, {@link #onLogEnd} and {@link #tick} allocate only for a proposal.
 *
 * <p>Source: KIP-207, KIP-320, KIP-497, KIP-841, KIP-903, KIP-966.
 */
public final class PartitionLeader {
    public static final long NO_OFFSET = -1;

    private final PartitionId id;
    private final Replica self;
    private final LagLimit lag;
    private final LeaderDecisions out;
    private final AcceptedTracker accepted;
    private final HighWatermark highWatermark = new HighWatermark();
    private @Nullable List<Replica> registrations;
    private @Nullable IsrTracker isr;
    private long flushedOffset;

    public PartitionLeader(PartitionId id, Replica self, LagLimit lag, LeaderDecisions out) {
        this.id = id;
        this.self = self;
        this.lag = lag;
        this.out = out;
        this.accepted = new AcceptedTracker(out);
    }

    /**
     * Starts a higher epoch, discarding earlier progress and proposals. ISR members get the full lag time. The local
     * high watermark is clamped to the log.
     */
    public void begin(
            PartitionState state, long logStartOffset, long logEndOffset, long localHighWatermark, long nowNs) {
        if (!state.leader().equals(self)) {
            throw new IllegalArgumentException(
                    "another process is the leader: partition=" + id + ", leader=" + state.leader() + ", self=" + self);
        }
        IsrTracker before = isr;
        if (before != null && state.leaderEpoch() <= before.stored().leaderEpoch()) {
            throw new IllegalStateException("a leader's epoch must increase: partition=" + id
                    + ", leaderEpoch=" + state.leaderEpoch() + ", current="
                    + before.stored().leaderEpoch());
        }
        highWatermark.begin(logStartOffset, logEndOffset, localHighWatermark);
        accepted.begin(state.accepted(), highWatermark.value(), logEndOffset);
        IsrTracker tracker = new IsrTracker(state, self, lag, accepted, logEndOffset, nowNs);
        isr = tracker;
        List<Replica> known = registrations;
        if (known != null) {
            tracker.onRegistrations(known);
        }
        decide(tracker, nowNs);
    }

    /**
     * Applies a state stored by this leader or the controller. Stale states are ignored.
     *
     * @throws IllegalArgumentException if it has a later leader epoch, which requires {@link #begin} or resigning
     */
    public void onStateCommitted(PartitionState state, long nowNs) {
        IsrTracker tracker = tracker();
        int epoch = tracker.stored().leaderEpoch();
        if (state.leaderEpoch() > epoch) {
            throw new IllegalArgumentException("the partition state has a later leader epoch: partition=" + id
                    + ", leaderEpoch=" + state.leaderEpoch() + ", current=" + epoch);
        }
        if (state.leaderEpoch() == epoch && tracker.onStateChanged(state, nowNs)) {
            decide(tracker, nowNs);
        }
    }

    /**
     * Handles a proposal that definitely failed. A newer stored state must go to {@link #onStateCommitted} first,
     * because it may contain the proposed member. Late results of earlier proposals are ignored.
     */
    public void onIsrProposalFailed(PartitionState proposed, long nowNs) {
        IsrTracker tracker = tracker();
        if (tracker.onRejected(proposed, nowNs)) {
            decide(tracker, nowNs);
        }
    }

    /**
     * Returns whether the follower's log is not a prefix of the leader's (KIP-320).
     *
     * @param lastFetchedEpoch the epoch of the follower's last batch, or {@link EpochHistory#NO_EPOCH}
     * @param knownEpoch the leader's largest epoch not above {@code lastFetchedEpoch}
     * @param knownEndOffset the end of that epoch in the leader's log
     */
    public static boolean diverges(int lastFetchedEpoch, long fetchOffset, int knownEpoch, long knownEndOffset) {
        return lastFetchedEpoch != EpochHistory.NO_EPOCH
                && (knownEpoch != lastFetchedEpoch || knownEndOffset < fetchOffset);
    }

    /** Handles a fetch that does not diverge. A follower that cannot write is kept out of the ISR. */
    public FetchCheck onFollowerFetch(
            int broker, long incarnation, int leaderEpoch, long fetchOffset, ReplicaStorage storage, long nowNs) {
        IsrTracker tracker = tracker();
        int epoch = tracker.stored().leaderEpoch();
        if (leaderEpoch != epoch) {
            return leaderEpoch < epoch ? FetchCheck.STALE_EPOCH : FetchCheck.UNKNOWN_EPOCH;
        }
        ReplicaProgress progress = tracker.progress(broker);
        if (progress == null) {
            return FetchCheck.NOT_REPLICA;
        }
        if (incarnation < 0 || progress.isSuperseded(incarnation)) {
            return FetchCheck.STALE_EPOCH;
        }
        if (fetchOffset > highWatermark.logEndOffset()) {
            return FetchCheck.BEYOND_LOG_END;
        }
        progress.onStorage(storage);
        progress.onFetch(incarnation, fetchOffset, highWatermark.logEndOffset(), nowNs);
        decide(tracker, nowNs);
        return FetchCheck.OK;
    }

    /** Updates the log bounds. A lower log end, as from an append that preceded {@link #begin}, is ignored. */
    public void onLogEnd(long logEndOffset, long logStartOffset, long nowNs) {
        IsrTracker tracker = tracker();
        if (logEndOffset > highWatermark.logEndOffset()) {
            tracker.onLogGrew(highWatermark.logEndOffset(), nowNs);
        }
        if (highWatermark.onLog(logStartOffset, logEndOffset)) {
            out.highWatermarkAdvanced(highWatermark.value());
        }
        advance(tracker);
    }

    /** Updates the flushed offset. A leader never truncates, so a lower value is stale and ignored. */
    public void onFlushed(long offset) {
        if (offset > flushedOffset) {
            flushedOffset = offset;
            advance(tracker());
        }
    }

    /**
     * Proposes removing a broker whose incarnations up to the given one are reported dead. A later fetch from that
     * incarnation overrides the report.
     */
    public void onPeerDead(int broker, long incarnation, long nowNs) {
        IsrTracker tracker = tracker();
        ReplicaProgress progress = tracker.progress(broker);
        if (progress != null) {
            progress.onDead(incarnation);
            decide(tracker, nowNs);
        }
    }

    /** Notes that a read barrier has waited for a follower since the given time. {@link #tick} applies the limit. */
    public void onRoundOverdue(int broker, long sinceNs) {
        ReplicaProgress follower = tracker().progress(broker);
        if (follower != null) {
            follower.onRoundOverdue(sinceNs);
        }
    }

    public void onRoundConfirmed(int broker, long incarnation) {
        ReplicaProgress follower = progressOf(broker, incarnation);
        if (follower != null) {
            follower.onRoundConfirmed();
        }
    }

    /** Keeps a follower whose log has failed out of the ISR until it fetches again. */
    public void onFollowerLogFailed(int broker, long incarnation, long nowNs) {
        onFollowerStorage(broker, incarnation, ReplicaStorage.FAILED, nowNs);
    }

    /** The same for a follower that must truncate and has no space to do so. Its fetches acknowledge nothing. */
    public void onFollowerCannotTruncate(int broker, long incarnation, long nowNs) {
        onFollowerStorage(broker, incarnation, ReplicaStorage.FULL, nowNs);
    }

    private void onFollowerStorage(int broker, long incarnation, ReplicaStorage storage, long nowNs) {
        ReplicaProgress follower = progressOf(broker, incarnation);
        if (follower != null) {
            follower.onStorage(storage);
            decide(tracker(), nowNs);
        }
    }

    /** Returns null if a report from this process must have no effect: it is no follower, or has a successor. */
    private @Nullable ReplicaProgress progressOf(int broker, long incarnation) {
        ReplicaProgress follower = tracker().progress(broker);
        return follower == null || follower.isSuperseded(incarnation) ? null : follower;
    }

    /** Sets whether the local disk is full. While it is, the leader proposes a successor as soon as there is one. */
    public void onDiskFull(boolean isFull, long nowNs) {
        tracker().onDiskFull(isFull);
        decide(tracker(), nowNs);
    }

    /**
     * Notes that the records below the offset were accepted without waiting for their commit. Acks NONE continues
     * during a handover, because its producer would not retry, and must not keep the successors from catching up.
     */
    public void onAcceptedEarly(long endOffset) {
        if (!isHandingOver()) {
            accepted.onAccepted(endOffset);
        }
    }

    public long acceptedEnd() {
        return accepted.endOffset();
    }

    /** Returns what the partition state must say before this leader is replaced or stops. */
    public AcceptedRecords acceptedRecords() {
        return new AcceptedRecords(
                acceptedEnd(),
                Successors.all(state()).brokers().stream()
                        .filter(broker -> unreplicatedAt(broker) > 0)
                        .toList());
    }

    /** Returns whether acks LEADER must be rejected until the state lists the ELR as behind (R14b). */
    public boolean mustListElr() {
        return accepted.mustListFirst(state()) || accepted.mustListFirst(proposal());
    }

    /** Proposes the state for which {@link #mustListElr} waits. */
    public void onAcksLeaderRejected(long nowNs) {
        accepted.onRejected();
        decide(tracker(), nowNs);
    }

    /** Starts or extends the {@link HandoverPause}, and returns the members that have all acknowledged records. */
    public Successors prepareHandover(long nowNs) {
        tracker().pauseForHandover(nowNs);
        long endOffset = acknowledgedEnd();
        return new Successors(
                state().partitionEpoch(),
                Successors.all(state()).brokers().stream()
                        .filter(broker -> confirmedBy(broker) >= endOffset)
                        .toList());
    }

    /** Notes whether a process of the preferred leader would yield to this leader. The next decision stores that. */
    public void onPreferredChecked(long incarnation, boolean wouldYield) {
        int broker = state().assignment().get(0);
        if (progressOf(broker, incarnation) != null) {
            tracker().onPreferredChecked(broker, incarnation, wouldYield);
        }
    }

    /** Starts or extends the {@link HandoverPause}, and names this member as the leader once it has caught up (R36). */
    public void yieldTo(int broker, long nowNs) {
        tracker().yieldTo(broker, acknowledgedEnd(), nowNs);
        decide(tracker(), nowNs);
    }

    /**
     * Returns whether a follower may still be in a history that a declared loss has replaced. A member is not, and
     * neither is a process whose fetch this epoch has accepted. No ISR write can rely on such a follower's log.
     */
    public boolean mayHaveLostHistory(int broker, long incarnation) {
        ReplicaProgress progress = tracker().progress(broker);
        PartitionState proposed = proposal();
        return !state().loss().isNone()
                && progress != null
                && progress.incarnation() < incarnation
                && state().entryOf(broker) < 0
                && (proposed == null || proposed.entryOf(broker) < 0);
    }

    /** An earlier leader may have acknowledged the records before this epoch. */
    private long acknowledgedEnd() {
        return Math.max(acceptedEnd(), highWatermark.epochStartOffset());
    }

    /** Returns whether acks LEADER must be rejected, because a successor may be elected at any time. */
    public boolean isHandingOver() {
        return tracker().isHandingOver();
    }

    /** Returns how many of the records that were accepted early a member of the ISR or ELR may lack. */
    public long unreplicatedAt(int broker) {
        return Math.max(0, acceptedEnd() - confirmedBy(broker));
    }

    private long confirmedBy(int member) {
        ReplicaProgress progress = tracker().progress(member);
        return Math.max(highWatermark.value(), progress == null ? NO_OFFSET : progress.fetchOffset());
    }

    /** Sets the running brokers, before or after {@link #begin}. No follower can join the ISR until this is called. */
    public void onBrokers(List<Replica> liveAndRunning, long nowNs) {
        registrations = List.copyOf(liveAndRunning);
        IsrTracker tracker = isr;
        if (tracker != null) {
            tracker.onRegistrations(liveAndRunning);
            decide(tracker, nowNs);
        }
    }

    /** Checks for lagging followers and retries rejected proposals. Call several times per lag period. */
    public void tick(long nowNs) {
        decide(tracker(), nowNs);
    }

    public long highWatermark() {
        return highWatermark.value();
    }

    public long epochStartOffset() {
        return highWatermark.epochStartOffset();
    }

    public PartitionState state() {
        return tracker().stored();
    }

    /** Returns whether a follower is outside the maximal ISR and too far behind to join it. */
    public boolean isCatchingUp(int broker, long fetchOffset) {
        ReplicaProgress progress = tracker().progress(broker);
        return fetchOffset < highWatermark.joinOffset()
                && (progress == null || progress.acknowledged() == Long.MAX_VALUE);
    }

    /** Returns the state that is being written, or null. Its ISR and the stored one form the maximal ISR. */
    public @Nullable PartitionState proposal() {
        return tracker().proposed();
    }

    public boolean isProposalInFlight() {
        return tracker().proposed() != null;
    }

    /**
     * Returns the high watermark, or {@link #NO_OFFSET} while it is below the epoch's start. Clients therefore never
     * see the end offset decrease across leader changes.
     */
    public long endOffsetForClients() {
        return highWatermark.isVisible() ? highWatermark.value() : NO_OFFSET;
    }

    /**
     * Returns whether the log may lack committed records, as far as this leader can tell (R17a). A restored
     * coordination store can elect a broker that has 100 of 110 records. If that broker rejected offset 110, its
     * readers would go back and handle records twice. The size of the ISR alone does not rule this out, because a
     * restored ISR lists absent brokers until it shrinks.
     */
    public boolean mayBeStale() {
        return tracker().confirmedMembers() < state().effectiveMinIsr();
    }

    /** Proposes before advancing, so that a joining replica already limits the high watermark. */
    private void decide(IsrTracker tracker, long nowNs) {
        PartitionState proposal = out.isIsrFrozen()
                ? null
                : tracker.propose(highWatermark.joinOffset(), highWatermark.logEndOffset(), ownOffset(tracker), nowNs);
        if (proposal != null) {
            out.proposeIsr(proposal, tracker.shrinkReasons(proposal, nowNs));
        }
        advance(tracker);
    }

    private void advance(IsrTracker tracker) {
        if (highWatermark.advanceTo(tracker.acknowledgedByAll(ownOffset(tracker)))) {
            out.highWatermarkAdvanced(highWatermark.value());
        }
    }

    private long ownOffset(IsrTracker tracker) {
        return tracker.stored().durability().promised(highWatermark.logEndOffset(), flushedOffset);
    }

    private IsrTracker tracker() {
        IsrTracker tracker = isr;
        if (tracker == null) {
            throw new IllegalStateException("the leader has no epoch yet: partition=" + id);
        }
        return tracker;
    }

    /** Returns the brokers last passed to {@link #onBrokers}. */
    public List<Replica> registrations() {
        return registrations == null ? List.of() : registrations;
    }
}
