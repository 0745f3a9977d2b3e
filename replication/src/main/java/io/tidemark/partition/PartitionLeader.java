package io.tidemark.partition;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides for the leader of one partition which records are committed, and when the ISR must change. It does no I/O.
 * The progress stage reports fetches, appends and stored states to it, and gets each new high watermark and each state
 * to write through {@link LeaderDecisions}. Numbers such as R1 name the rules in docs/internals/protocol.md.
 *
 * <p>A fetch acknowledges every record below its offset. The high watermark is the lowest offset that the <i>maximal
 * ISR</i> has acknowledged, which is the stored ISR plus any replica that the leader has proposed to add (R1).
 * {@link IsrTracker} computes that offset and chooses the proposals. A <i>member</i> is a replica in the ISR or in the
 * ELR (eligible leader replicas). Its entry names an <i>incarnation</i>, which is one registration of its broker.
 *
 * <p>The leader has no epoch until {@link #begin}. After that, several of these states can apply at once:
 *
 * <table>
 * <caption>States of a leader</caption>
 * <tr><th>State</th><th>Effect</th><th>Ends when</th></tr>
 * <tr><td>The high watermark is below the epoch's start</td><td>Clients get no end offset (R4)</td>
 * <td>The maximal ISR has acknowledged the epoch's start offset</td></tr>
 * <tr><td>The stored ISR is below min ISR</td><td>Nothing commits (R1)</td>
 * <td>A state with enough ISR members and an empty ELR is stored</td></tr>
 * <tr><td>May be stale</td><td>Readers beyond the log end are told to retry (R17a)</td>
 * <td>Min ISR members of the stored ISR, counting the leader, have fetched in this epoch</td></tr>
 * <tr><td>A proposal is in flight</td><td>No other one is made, and commits wait for both ISRs (R1)</td>
 * <td>A newer state arrives, or the write has definitely failed</td></tr>
 * <tr><td>Handing over</td><td>Acks LEADER is rejected, so that a successor can catch up (R14a)</td>
 * <td>The epoch ends, or the requests have stopped and a later state is stored</td></tr>
 * <tr><td>The ISR is frozen</td><td>Nothing is proposed, but the high watermark still advances (R10a)</td>
 * <td>The broker has its lease again</td></tr>
 * </table>
 *
 * <p>Owned by the progress stage; not thread-safe. Times come from a monotonic clock that may wrap. They only trigger
 * proposals, and safety never depends on them. {@link #onFollowerFetch}, {@link #onLogEnd} and {@link #tick} allocate
 * only for a proposal.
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
     * Starts a higher epoch at the log end, and discards earlier progress and proposals. Each ISR member gets the full
     * lag time for its first fetch.
     *
     * @param localHighWatermark the value that this replica had in its previous role. It is clamped to the log
     */
    public void begin(
            PartitionState state, long logStartOffset, long logEndOffset, long localHighWatermark, long nowNs) {
        // This compares the incarnation too (R6). A broker that led epoch 5 up to offset 100 may restart with only 90
        // records. If it continued that epoch, offset 90 of epoch 5 would name two different records.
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
        // The leader keeps the high watermark that it had as a follower (R4). If that is 90 and the log ends at 100,
        // other members may lack the last ten records. Starting at 100 would show consumers records that the next
        // leader may not have.
        highWatermark.begin(logStartOffset, logEndOffset, localHighWatermark);
        // The state says how far records were accepted with acks LEADER or NONE. Without that, a restarted leader would
        // not list the members that still lack them when it stops again, and one of those could be elected (R14b).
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
     * Applies a state that this leader or the controller has stored. States can arrive late or twice, so one that is
     * not newer than the current state is ignored.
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
     * Handles a proposal that definitely failed. Late results of earlier proposals are ignored.
     *
     * <p>The caller must first pass any newer stored state to {@link #onStateCommitted}. A write that adds broker 3 may
     * succeed, lose its reply, and conflict when it is repeated. If the proposal ended before the stored state arrived,
     * records would commit without broker 3, although the controller can elect it (R1).
     */
    public void onIsrProposalFailed(PartitionState proposed, long nowNs) {
        IsrTracker tracker = tracker();
        if (tracker.onRejected(proposed, nowNs)) {
            decide(tracker, nowNs);
        }
    }

    /**
     * Returns whether the follower's log is not a prefix of the leader's (R2, KIP-320). Suppose that the leader has
     * epoch 1 up to offset 10, and then epoch 3. A follower whose last epoch is 1 diverges if it fetches at 15, because
     * its last five records are not the leader's. A follower whose last epoch is 2 diverges at any offset, because the
     * leader has no records of that epoch. An empty log has no epoch to compare; see {@link #mayHaveLostHistory}.
     *
     * @param lastFetchedEpoch the epoch of the follower's last batch, or {@link EpochHistory#NO_EPOCH}
     * @param knownEpoch the leader's largest epoch not above {@code lastFetchedEpoch}
     * @param knownEndOffset the end of that epoch in the leader's log
     */
    public static boolean diverges(int lastFetchedEpoch, long fetchOffset, int knownEpoch, long knownEndOffset) {
        return lastFetchedEpoch != EpochHistory.NO_EPOCH
                && (knownEpoch != lastFetchedEpoch || knownEndOffset < fetchOffset);
    }

    /**
     * Takes a fetch as the acknowledgement of every record below its offset (R1). The follower may then join the ISR
     * (R5), or leave it because it cannot write (R8). Any result other than {@link FetchCheck#OK} changes nothing.
     *
     * <p>The caller must not pass a fetch of this epoch that {@link #diverges} (R3). A follower at offset 15 whose last
     * five records differ from the leader's would otherwise help to commit five records that it does not have.
     */
    public FetchCheck onFollowerFetch(
            int broker, long incarnation, int leaderEpoch, long fetchOffset, ReplicaStorage storage, long nowNs) {
        IsrTracker tracker = tracker();
        int epoch = tracker.stored().leaderEpoch();
        // Only a fetch of this epoch counts (R1, R9). A delayed fetch of epoch 4 at offset 100 says nothing in epoch 6,
        // because the follower may have truncated to 90 in epoch 5. A follower in a later epoch may already have
        // another leader, and must not help this one to commit. R10a and R13 rely on that.
        if (leaderEpoch != epoch) {
            return leaderEpoch < epoch ? FetchCheck.STALE_EPOCH : FetchCheck.UNKNOWN_EPOCH;
        }
        ReplicaProgress progress = tracker.progress(broker);
        if (progress == null) {
            return FetchCheck.NOT_REPLICA;
        }
        // A fetch of incarnation 7 can arrive after the broker has restarted as 8, perhaps with a shorter log (R6). It
        // would replace the progress of the running process with an offset that the broker may no longer have.
        if (incarnation < 0 || progress.isSuperseded(incarnation)) {
            return FetchCheck.STALE_EPOCH;
        }
        // If the log ends at 100, a stored fetch offset of 120 would acknowledge the next 20 records in advance.
        if (fetchOffset > highWatermark.logEndOffset()) {
            return FetchCheck.BEYOND_LOG_END;
        }
        progress.onStorage(storage);
        progress.onFetch(incarnation, fetchOffset, highWatermark.logEndOffset(), nowNs);
        decide(tracker, nowNs);
        return FetchCheck.OK;
    }

    /**
     * Updates the log bounds. A lower log end is ignored: a leader never truncates, but {@link #begin} may have seen a
     * log that already had the appends whose events arrive here afterwards.
     */
    public void onLogEnd(long logEndOffset, long logStartOffset, long nowNs) {
        IsrTracker tracker = tracker();
        if (logEndOffset > highWatermark.logEndOffset()) {
            // A follower that had the whole log was caught up until now (R8). Without this, the first append after an
            // idle minute would make it seem a minute behind, and a tick before its next fetch would remove it.
            tracker.onLogGrew(highWatermark.logEndOffset(), nowNs);
        }
        // A log start that has passed the high watermark raises it, so that it stays within the log.
        if (highWatermark.onLog(logStartOffset, logEndOffset)) {
            out.highWatermarkAdvanced(highWatermark.value());
        }
        advance(tracker);
    }

    /**
     * Updates the flushed offset, which limits commits if the topic requires fsyncs (R7a). A leader never truncates, so
     * a lower value is stale and ignored.
     */
    public void onFlushed(long offset) {
        if (offset > flushedOffset) {
            flushedOffset = offset;
            advance(tracker());
        }
    }

    /**
     * Proposes removing a broker whose incarnations up to the given one are reported dead (R8) or silent (R13a), so
     * that commits do not wait for the lag time. The report may be wrong, so a later fetch from that incarnation
     * overrides it.
     */
    public void onPeerDead(int broker, long incarnation, long nowNs) {
        IsrTracker tracker = tracker();
        ReplicaProgress progress = tracker.progress(broker);
        if (progress != null) {
            progress.onDead(incarnation);
            decide(tracker, nowNs);
        }
    }

    /**
     * Notes that a read barrier (R22) has waited since the given time for a follower to confirm its round.
     * {@link #tick} removes the follower after the lag time (R8). In an idle partition, a follower that has the whole
     * log never lags. If it were cut off from the leader, every barrier would otherwise fail until the next append.
     */
    public void onRoundOverdue(int broker, long sinceNs) {
        ReplicaProgress follower = tracker().progress(broker);
        if (follower != null) {
            follower.onRoundOverdue(sinceNs);
        }
    }

    /** Ends the lag time that {@link #onRoundOverdue} has started. */
    public void onRoundConfirmed(int broker, long incarnation) {
        ReplicaProgress follower = progressOf(broker, incarnation);
        if (follower != null) {
            follower.onRoundConfirmed();
        }
    }

    /** Removes a follower whose log has failed from the ISR, and keeps it out until it fetches again (R8). */
    public void onFollowerLogFailed(int broker, long incarnation, long nowNs) {
        onFollowerStorage(broker, incarnation, ReplicaStorage.FAILED, nowNs);
    }

    /**
     * Removes a follower that must truncate and has no space to do so (R8). Its fetches diverge, so they never reach
     * {@link #onFollowerFetch} with the report of the full disk, and commits would wait for the whole lag time.
     */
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

    /**
     * Returns null if a report must have no effect, because the broker is not a follower or has a later incarnation.
     * Otherwise a delayed report of incarnation 7 could remove incarnation 8 from the ISR, or end its lag time.
     */
    private @Nullable ReplicaProgress progressOf(int broker, long incarnation) {
        ReplicaProgress follower = tracker().progress(broker);
        return follower == null || follower.isSuperseded(incarnation) ? null : follower;
    }

    /** Returns the assigned brokers whose last report was a full disk. */
    public List<Integer> followersWithFullDisks() {
        return state().assignment().stream()
                .filter(broker -> {
                    ReplicaProgress follower = tracker().progress(broker);
                    return follower != null && follower.hasFullDisk();
                })
                .toList();
    }

    /**
     * Sets whether the local disk is full. While it is, the leader proposes a successor as soon as an ISR member has
     * its whole log, provided that the other members meet min ISR (R12a).
     */
    public void onDiskFull(boolean isFull, long nowNs) {
        tracker().onDiskFull(isFull);
        decide(tracker(), nowNs);
    }

    /**
     * Notes that the records below the offset were accepted with acks LEADER or NONE, without waiting for their commit.
     * A successor must have them (R14a).
     *
     * <p>The offset stays fixed during a handover. Acks NONE continues then, because its producer would not retry a
     * rejected batch. If those records counted, a busy producer could keep every follower from ever catching up.
     */
    public void onAcceptedEarly(long endOffset) {
        if (!isHandingOver()) {
            accepted.onAccepted(endOffset);
        }
    }

    /** Returns the end of the records that were accepted with acks LEADER or NONE. */
    public long acceptedEnd() {
        return accepted.endOffset();
    }

    /**
     * Returns what the partition state must say before this leader is replaced or stops (R14b). Suppose that broker 2
     * stopped at offset 100, and the leader then accepted records up to 110 with acks LEADER. Unless the state lists
     * broker 2 as behind, it is elected if it restarts first, and those ten records are lost.
     */
    public AcceptedRecords acceptedRecords() {
        return new AcceptedRecords(
                acceptedEnd(),
                Successors.all(state()).brokers().stream()
                        .filter(broker -> unreplicatedAt(broker) > 0)
                        .toList());
    }

    /**
     * Returns whether acks LEADER must be rejected until the state lists the ELR as behind (R14b). This applies only to
     * an embedded coordination store, which may have no quorum left to store the list when this leader stops. The
     * proposal counts too, because it may already be stored, and may have moved a member to the ELR without listing it.
     */
    public boolean mustListElr() {
        return accepted.mustListFirst(state()) || accepted.mustListFirst(proposal());
    }

    /**
     * Proposes the state for which {@link #mustListElr} waits. A leader lists the ELR only once a producer has used
     * acks LEADER or NONE, so without this call it would reject acks LEADER for as long as there is an ELR.
     */
    public void onAcksLeaderRejected(long nowNs) {
        accepted.onRejected();
        decide(tracker(), nowNs);
    }

    /**
     * Starts or extends the {@link HandoverPause}, and returns the members that have all acknowledged records (R14a).
     * If the leader has acknowledged up to offset 110 with acks LEADER, a member at 105 is not named, because its
     * election would lose five records. The pause keeps the answer true until the controller has written its election.
     */
    public Successors prepareHandover(long nowNs) {
        tracker().pauseForHandover(nowNs);
        long endOffset = acknowledgedEnd();
        return new Successors(
                state().partitionEpoch(),
                Successors.all(state()).brokers().stream()
                        .filter(broker -> confirmedBy(broker) >= endOffset)
                        .toList());
    }

    /**
     * Notes whether a process of the preferred leader would yield to this leader, because it has evicted records that
     * this one keeps (R36). The next decision stores that, so that the controller does not elect it in vain (R16).
     */
    public void onPreferredChecked(long incarnation, boolean wouldYield) {
        int broker = state().assignment().get(0);
        if (progressOf(broker, incarnation) != null) {
            tracker().onPreferredChecked(broker, incarnation, wouldYield);
        }
    }

    /**
     * Starts or extends the {@link HandoverPause}, and names this member as the leader once it has all acknowledged
     * records. The caller has found that the member keeps older records that this broker has evicted (R36).
     */
    public void yieldTo(int broker, long nowNs) {
        tracker().yieldTo(broker, acknowledgedEnd(), nowNs);
        decide(tracker(), nowNs);
    }

    /**
     * Returns whether a follower with an empty log must start again at the leader's log start (R2). Suppose that its
     * log starts and ends at offset 100, and that an unclean election has since continued the partition from 80. The
     * follower has no epoch to compare, so it would continue at 100 and never copy the new records from 80 to 99.
     *
     * <p>The result is false for a stored or proposed member, and for a process whose fetch this epoch has accepted. An
     * ISR entry may rely on the offset of such a follower, so its log end must not move back.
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

    /**
     * Returns the offset that a successor must have reached (R14a). It is at least the epoch's start, because an
     * earlier leader may have acknowledged any record before that, and this leader cannot tell which.
     */
    private long acknowledgedEnd() {
        return Math.max(acceptedEnd(), highWatermark.epochStartOffset());
    }

    /** Returns whether acks LEADER must be rejected, because a successor may be elected at any time (R12a, R14a). */
    public boolean isHandingOver() {
        return tracker().isHandingOver();
    }

    /** Returns how many of the records that were accepted early a member of the ISR or ELR may lack. */
    public long unreplicatedAt(int broker) {
        return Math.max(0, acceptedEnd() - confirmedBy(broker));
    }

    /**
     * Returns the offset below which a member is known to have every record. Every member has the committed records,
     * even one that has not fetched in this epoch.
     */
    private long confirmedBy(int member) {
        ReplicaProgress progress = tracker().progress(member);
        return Math.max(highWatermark.value(), progress == null ? NO_OFFSET : progress.fetchOffset());
    }

    /**
     * Sets the running brokers, before or after {@link #begin}. A follower joins the ISR only under an incarnation in
     * this list (R5), so none can join until this is called. A member that disappears from the list is removed (R8),
     * which includes a broker that has registered as LEAVING (R14).
     */
    public void onBrokers(List<Replica> liveAndRunning, long nowNs) {
        registrations = List.copyOf(liveAndRunning);
        IsrTracker tracker = isr;
        if (tracker != null) {
            tracker.onRegistrations(liveAndRunning);
            decide(tracker, nowNs);
        }
    }

    /**
     * Removes lagging followers (R8), retries rejected proposals and ends a handover that was abandoned (R14a). Call it
     * several times per lag period.
     */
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

    /** Returns whether a follower is outside the maximal ISR and too far behind to join it (R5). */
    public boolean isCatchingUp(int broker, long fetchOffset) {
        ReplicaProgress progress = tracker().progress(broker);
        // Long.MAX_VALUE stands for a follower that does not limit the high watermark.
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
     * Returns the high watermark, or {@link #NO_OFFSET} while it is below the epoch's start (R4). The previous leader
     * may have reported 100 while this broker, as its follower, knew only 90. A client that was told 90 now would see
     * the end offset decrease.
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

    /**
     * Makes the next proposal, if one is due, and then advances the high watermark. In this order, a follower that has
     * reached the high watermark of 100 is proposed (R5), and limits the high watermark from then on (R1). In the other
     * order, the high watermark could first move to 110, and the follower would no longer qualify.
     */
    private void decide(IsrTracker tracker, long nowNs) {
        // A broker without a lease does not change the ISR, but its stored ISR may still commit records (R10a).
        PartitionState proposal = out.isIsrFrozen()
                ? null
                : tracker.propose(highWatermark.joinOffset(), highWatermark.logEndOffset(), ownOffset(tracker), nowNs);
        if (proposal != null) {
            out.proposeIsr(proposal, tracker.shrinkReasons(proposal, nowNs));
        }
        advance(tracker);
    }

    /** Commits the records that the whole maximal ISR has acknowledged in this epoch (R1, R4). */
    private void advance(IsrTracker tracker) {
        if (highWatermark.advanceTo(tracker.acknowledgedByAll(ownOffset(tracker)))) {
            out.highWatermarkAdvanced(highWatermark.value());
        }
    }

    /**
     * Returns how much of its own log the leader counts. If the topic requires fsyncs, that is only the flushed part
     * (R7a). With a log end of 100 and a flushed offset of 90, a commit up to 100 would let the leader return from a
     * power failure without ten committed records, and still be electable.
     */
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
