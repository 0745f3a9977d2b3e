package io.tidemark.pipeline.progress;

import io.tidemark.fetch.ConsumeService;
import io.tidemark.fetch.EvictedRecords;
import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.FetchSession;
import io.tidemark.fetch.FollowerFetcher;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.log.Log;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.LeaderDecisions;
import io.tidemark.partition.PartitionFollower;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.pipeline.event.FetchReply;
import io.tidemark.pipeline.event.HandoverRequest;
import io.tidemark.pipeline.event.IsrOutcome;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.pipeline.state.PartitionRole;
import io.tidemark.pipeline.state.ProgressState;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The second stage. Owns the leader and follower state machines and their high watermarks. Handles fetches, completes
 * parked requests, proposes ISR changes, and publishes gauges at the end of each batch.
 */
public final class ProgressStage {
    private static final long TICK_MAX_NS = 500_000_000L;
    private static final int TICKS_PER_LAG = 4;
    private static final int ANY_EPOCH = -1;

    private final OffsetLookup offsetLookup;
    private final PartitionMap<LanePartition> partitions;
    private final FetchService fetches;
    private final ConsumeService consumes;
    private final FollowerFetcher fetcher;
    private final LaneContext context;
    private final LaneFaults faults;
    private final SyncRequests syncs;
    private final UnreplicatedRecords unreplicated;
    private final ArrayList<LanePartition> leading = new ArrayList<>();
    private final ArrayList<LanePartition> advanced = new ArrayList<>();
    private final ArrayList<LanePartition> changed = new ArrayList<>();
    private final long tickNs;
    private List<Replica> running = List.of();
    /** The last known incarnation of each broker, including those that are leaving or gone. */
    private final Map<Integer, Replica> lastSeen = new TreeMap<>();

    private long nextTickNs = Long.MIN_VALUE;
    private long nowNs;

    public ProgressStage(
            PartitionMap<LanePartition> partitions,
            FetchService fetches,
            ConsumeService consumes,
            FollowerFetcher fetcher,
            LaneContext context,
            SyncRequests syncs,
            OffsetLookup offsetLookup,
            LaneFaults faults) {
        this.faults = faults;
        this.partitions = partitions;
        this.fetches = fetches;
        this.consumes = consumes;
        this.fetcher = fetcher;
        this.offsetLookup = offsetLookup;
        this.context = context;
        this.syncs = syncs;
        this.unreplicated = new UnreplicatedRecords(context.config().brokerId());
        this.tickNs = Math.max(1, Math.min(TICK_MAX_NS, context.config().lag().maxNs() / TICKS_PER_LAG));
    }

    public void onEvent(ReplicationEvent event, long eventNowNs) {
        nowNs = eventNowNs;
        if (event.appendResult.hasEndedTruncation()) {
            onTruncationEnded(event);
        }
        switch (event.type()) {
            case PRODUCE -> onProduce(event);
            case FETCH -> onFetch(event);
            case CONSUME -> onConsume(event);
            case OFFSETS -> onOffsets(event);
            case DELETE_RECORDS -> RecordDeletion.onRequest(event, fetches, consumes, context.lease());
            case REPLICA_DATA, REPLICA_OFFSETS -> onReplicaData(event);
            case REPLICA_DIVERGED, REPLICA_RESTART -> onTruncationBegun(event);
            case APPLY_STATE -> onState(event);
            case ISR_RESULT -> onIsrResult(event);
            case FLUSHED -> onFlushed(event);
            case BROKERS -> onBrokers(event);
            case PEER_DEAD -> onPeerDead(event);
            case REGISTERED -> fetcher.onRegistered(event.command.self(), event.command.clusterId());
            case PARTITION_FAILED -> onPartitionFailed(event);
            case HANDOVER -> onHandover(event);
            case FENCE -> onFence();
            case RELEASE -> {
                LanePartition released = event.partition();
                if (released != null) {
                    fence(released);
                }
            }
            case NONE, LOG_WORK, LOG_CORRUPT, REPLY -> {
                // These events do not affect replication progress.
            }
        }
    }

    /** Partitions whose high watermark moved since the completion stage last emptied the list. */
    public List<LanePartition> advanced() {
        return advanced;
    }

    public void onBatchEnd(long batchNowNs) {
        nowNs = batchNowNs;
        for (int i = 0; i < changed.size(); i++) {
            fsyncIfRequired(changed.get(i));
        }
        syncs.send();
        fetches.serve(nowNs);
        consumes.serve();
        for (int i = 0; i < changed.size(); i++) {
            LanePartition partition = changed.get(i);
            ProgressState progress = partition.progress;
            progress.markPublished();
            PartitionGauge gauge = partition.handle.gauge();
            // The append stage has lowered the gauge for a truncation.
            long highWatermark = partition.followed.isTruncating() ? gauge.highWatermark() : progress.highWatermark();
            gauge.stableOffset(partition.served.stableOffset(progress.highWatermark()));
            gauge.publish(progress.role(), progress.leaderEpoch(), highWatermark, partition.log.logEndOffset());
        }
        changed.clear();
        unreplicated.flush();
    }

    /** The lane may be closed before it has handled the fence that ends its leaderships. */
    public void onClose() {
        leading.forEach(unreplicated::onStopped);
        unreplicated.flush();
    }

    /** Expires parked requests, checks follower lag, and returns the number of replies. */
    public int onTime(long timeNowNs) {
        nowNs = timeNowNs;
        int work = fetches.onTime(nowNs) + consumes.onTime(nowNs);
        if (nowNs >= nextTickNs) {
            for (int i = 0; i < leading.size(); i++) {
                PartitionLeader leader = leading.get(i).progress.leader();
                if (leader != null) {
                    EvictedRecords.checkPreferred(leading.get(i).served);
                    leader.tick(nowNs);
                    EvictedRecords.yieldLeadership(leading.get(i).served, nowNs);
                    if (leading.get(i).served.advanceTombstoneLimit(leader.state())) {
                        fetches.onOffsetUpdate(leading.get(i).served);
                    }
                }
            }
            nextTickNs = nowNs + tickNs;
        }
        return work;
    }

    /** Returns when {@link #onTime} is next due, or {@link Long#MAX_VALUE}. */
    public long deadlineNs() {
        long deadlineNs = Math.min(fetches.deadlineNs(), consumes.deadlineNs());
        return leading.isEmpty() ? deadlineNs : Math.min(deadlineNs, nextTickNs);
    }

    private void onProduce(ReplicationEvent event) {
        LanePartition partition = event.partition();
        PartitionLeader leader = partition == null ? null : partition.progress.leader();
        if (leader != null && event.code() == ErrorCode.NOT_LEADER && event.produce.acks() == AcksCode.LEADER) {
            leader.onAcksLeaderRejected(nowNs);
        }
        if (partition == null || !event.appendResult.hasGrown()) {
            return;
        }
        if (leader != null) {
            // The log may already have later requests of this batch, so this uses the request's own end.
            long nextOffset = event.appendResult.nextOffset();
            InboundConnection source = event.source();
            leader.onLogEnd(nextOffset, partition.log.logStartOffset(), nowNs);
            fetches.onAppended(partition.served);
            if (event.produce.acks() != AcksCode.ALL && source != null) {
                leader.onAcceptedEarly(nextOffset);
                if (fetches.applyBackPressure(partition.served, event.produce.length(), source, nowNs)) {
                    LaneCounters.add(context.counters().producerPauses(), 1);
                }
            }
        }
        markChanged(partition);
    }

    private void onHandover(ReplicationEvent event) {
        HandoverRequest request = event.command.handover();
        LanePartition partition = partitions.get(request.id);
        request.handle(partition == null ? null : partition.progress.leader(), nowNs);
    }

    private void onFetch(ReplicationEvent event) {
        InboundConnection source = event.source();
        FetchSession session = source == null ? null : source.session();
        if (session != null) {
            fetches.onRequest(session, event.read.fetch(), nowNs);
            event.markReplied();
        }
    }

    private void onConsume(ReplicationEvent event) {
        InboundConnection source = event.source();
        if (source != null) {
            event.markReplied();
            consumes.onRequest(source, event.read.consume(), nowNs);
        }
    }

    private void onOffsets(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition == null) {
            event.fail(ErrorCode.UNKNOWN_TOPIC, null);
            return;
        }
        PartitionLeader leader = partition.progress.leader();
        int epoch = partition.progress.leaderEpoch();
        int requested = event.offsets.leaderEpoch();
        // Read before the check for an eviction, which could otherwise raise it in between.
        long logStartOffset = partition.served.logStartForClients();
        if (requested != ANY_EPOCH && requested > epoch) {
            event.fail(ErrorCode.UNKNOWN_EPOCH, null);
        } else if (leader == null) {
            event.fail(ErrorCode.NOT_LEADER, null);
        } else if (requested != ANY_EPOCH && requested < epoch) {
            event.fail(ErrorCode.STALE_EPOCH, null);
        } else if (leader.endOffsetForClients() == PartitionLeader.NO_OFFSET
                || EvictedRecords.mayYield(partition.served)
                // Only monitoring asks for the replica lag.
                || (event.offsets.findTimestamp() != Schema.FIND_REPLICA_LAG
                        && !partition.served.admitRead(logStartOffset))) {
            event.fail(ErrorCode.OFFSET_NOT_AVAILABLE, null);
        } else {
            event.offsetsResult.accepted(logStartOffset, leader.endOffsetForClients(), epoch);
            offsetLookup.find(event, partition, leader);
        }
    }

    private void onReplicaData(ReplicationEvent event) {
        LanePartition partition = event.partition();
        PartitionFollower follower = partition == null ? null : partition.progress.follower();
        if (partition == null || follower == null) {
            return;
        }
        if (event.appendResult.hasGrown()) {
            follower.onAppended(partition.log.logEndOffset());
        } else if (event.hasFailed() && partition.log.logStartOffset() == partition.log.logEndOffset()) {
            // An empty log may have moved back to the start of the batch that it then failed to append.
            follower.onTruncated(partition.log.logStartOffset(), partition.log.logEndOffset());
            partition.progress.moveHighWatermark(follower.highWatermark());
        }
        if (!event.hasFailed()) {
            // The follower clamps the high watermark to its log end, so it has learned of the append first.
            FetchReply reply = event.fetchReply;
            long highWatermark = follower.onLeaderHighWatermark(reply.highWatermark(), partition.log.logStartOffset());
            partition.progress.moveHighWatermark(highWatermark);
            RecordDeletion.follow(partition, reply.logStartOffset());
            partition.followed.reads().onReply(highWatermark, reply.highWatermark(), reply.logStartOffset(), nowNs);
            partition.served.onReplicated(partition.append.self().incarnation());
            consumes.onHighWatermark(partition.served);
        }
        markChanged(partition);
    }

    private void onTruncationBegun(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition != null && !event.hasFailed()) {
            partition.followed.reads().reset();
            if (partition.append.truncation() != null) {
                partition.followed.beginTruncation();
                markChanged(partition);
            }
        }
    }

    private void onTruncationEnded(ReplicationEvent event) {
        LanePartition partition = Objects.requireNonNull(event.partition());
        long logStartOffset = event.appendResult.baseOffset();
        long logEndOffset = event.appendResult.nextOffset();
        PartitionFollower follower = partition.progress.follower();
        if (follower != null) {
            follower.onTruncated(logStartOffset, logEndOffset);
        }
        partition.progress.moveHighWatermark(
                Math.max(logStartOffset, Math.min(partition.progress.highWatermark(), logEndOffset)));
        partition.served.onTruncated();
        fetcher.onTruncationEnded(partition.followed, event.appendResult.outcome() == ErrorCode.NONE, nowNs);
        markChanged(partition);
    }

    private void onState(ReplicationEvent event) {
        LanePartition partition = event.partition();
        PartitionState state = event.stateChange.state();
        if (partition == null || state == null) {
            return;
        }
        PartitionState before = partition.progress.state();
        partition.progress.apply(state);
        Replica self = partition.append.self();
        partition.followed.reads().setInSync(state.isInIsr(self.broker(), self.incarnation()));
        markChanged(partition);
        // A new epoch can change the ISR too, as when a follower whose log has failed takes itself out (R7f).
        if (before != null && event.stateChange.role() == PartitionRole.LEADER) {
            context.counters().onLeadersState(before, state);
        }
        if (event.stateChange.isNewRole()) {
            beginRole(partition, event.stateChange.role(), state);
            return;
        }
        PartitionLeader leader = partition.progress.leader();
        if (leader != null && before != null) {
            leader.onStateCommitted(state, nowNs);
        } else if (before != null && state.isr().size() < before.isr().size()) {
            // Fetch even if the partition is idle, so that a follower removed by mistake can rejoin.
            partition.followed.refetch();
        }
    }

    private void beginRole(LanePartition partition, PartitionRole role, PartitionState state) {
        unreplicated.onNextEpoch(partition, state);
        PartitionLeader previous = partition.progress.leader();
        long acceptedEnd = previous == null ? 0 : previous.acceptedEnd();
        endRole(partition);
        Log log = partition.log;

        if (role == PartitionRole.LEADER) {
            PartitionLeader leader = new PartitionLeader(
                    partition.id, state.leader(), context.config().lag(), new Decisions(partition));
            leader.onBrokers(List.copyOf(lastSeen.values()), nowNs);
            leading.add(partition);
            partition.progress.lead(leader, leading.size() - 1);
            leader.begin(state, log.logStartOffset(), log.logEndOffset(), partition.progress.highWatermark(), nowNs);
            // If this broker also led the previous epoch, its followers may still lack what it accepted then (R14b).
            leader.onAcceptedEarly(acceptedEnd);
            // A state can be older than the departure of an ISR member. The leader must see that departure too.
            leader.onBrokers(running, nowNs);
            partition.progress.moveHighWatermark(leader.highWatermark());
            partition.served.lead(leader, state.leaderEpoch());
        } else {
            partition.served.resign(state.leaderEpoch());
        }
        if (role == PartitionRole.FOLLOWER) {
            PartitionFollower follower = new PartitionFollower(partition.id);
            follower.begin(state, log.logStartOffset(), log.logEndOffset(), partition.progress.highWatermark());
            partition.progress.follow(follower);
            partition.progress.moveHighWatermark(follower.highWatermark());
            partition.followed.setDurability(state.durability());
            partition.followed.reads().reset();
            partition.served.follow(partition.followed);
            // This also applies under the same leader, whose log may have changed in a missed epoch (R9).
            fetcher.follow(partition.followed, state.leader().broker(), state.leaderEpoch(), nowNs);
        } else {
            fetcher.unfollow(partition.followed);
        }
        fetches.onRoleChanged(partition.served, nowNs);
        consumes.onRoleChanged(partition.served);
    }

    private void endRole(LanePartition partition) {
        if (partition.progress.leader() != null) {

            // Swap with the last entry to remove in constant time.
            LanePartition last = leading.remove(leading.size() - 1);
            if (last != partition) {
                int index = partition.progress.leadingIndex();
                leading.set(index, last);
                last.progress.moveToIndex(index);
            }
        }
        partition.progress.endRole();
    }

    private void onFlushed(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (partition != null) {
            partition.progress.endFlush();
            if (event.command.cause() == null) {
                partition.followed.onFlushed();
                markChanged(partition);
            }
        }
    }

    /**
     * Requests a truncation that has begun, or an fsync if the topic requires one.
     * Another thread may have flushed the log, so the leader first gets
     * the current flushed offset, and a paused follower always requests an fsync, whose completion resumes it.
     */
    private void fsyncIfRequired(LanePartition partition) {
        if (partition.followed.isTruncating() && partition.progress.follower() != null) {
            requestSync(partition);
            return;
        }
        PartitionState state = partition.progress.state();
        if (state == null || !state.durability().requiresFsync() || partition.progress.role() == PartitionRole.NONE) {
            return;
        }
        long flushedOffset = partition.log.flushedOffset();
        PartitionLeader leader = partition.progress.leader();
        if (leader != null) {
            leader.onFlushed(flushedOffset);
        }
        if (flushedOffset < partition.log.logEndOffset() || partition.followed.isHeld()) {
            requestSync(partition);
        }
    }

    private void requestSync(LanePartition partition) {
        if (!partition.progress.isFlushing()) {
            syncs.add(partition);
            partition.progress.beginFlush();
        }
    }

    private void onIsrResult(ReplicationEvent event) {
        LanePartition partition = event.partition();
        // The stored state comes first. A conflict can also mean that the proposal was stored and then replaced, so the
        // high watermark may still have to wait for the proposed member (R1).
        onState(event);
        PartitionLeader leader = partition == null ? null : partition.progress.leader();
        PartitionState stored = event.command.stored();
        // A failing partition or lane drops that state. The proposal then stays open until the role ends.
        if (leader != null
                && event.command.outcome() == IsrOutcome.CONFLICT
                && (stored == null || !stored.isNewerThan(leader.state()))) {
            leader.onIsrProposalFailed(event.command.proposed(), nowNs);
        }
    }

    private void onBrokers(ReplicationEvent event) {
        List<BrokerRegistration> live = event.command.brokers();
        fetcher.onBrokers(live, nowNs);
        fetches.onBrokers(live);
        ArrayList<Replica> replicas = new ArrayList<>(live.size());
        for (BrokerRegistration registration : live) {
            Replica replica = new Replica(registration.broker(), registration.incarnation());
            lastSeen.put(replica.broker(), replica);
            if (registration.isRunning()) {
                replicas.add(replica);
            }
        }
        running = List.copyOf(replicas);
        for (int i = 0; i < leading.size(); i++) {
            PartitionLeader leader = leading.get(i).progress.leader();
            if (leader != null) {
                leader.onBrokers(running, nowNs);
                for (BrokerRegistration registration : live) {
                    // A registration proves that every earlier process of the broker is dead.
                    if (registration.incarnation() > 0) {
                        leader.onPeerDead(registration.broker(), registration.incarnation() - 1, nowNs);
                    }
                }
            }
        }
    }

    private void onPeerDead(ReplicationEvent event) {
        Replica dead = event.command.deadPeer();
        fetches.onPeerDead(dead.broker(), dead.incarnation());
        for (int i = 0; i < leading.size(); i++) {
            PartitionLeader leader = leading.get(i).progress.leader();
            if (leader != null) {
                leader.onPeerDead(dead.broker(), dead.incarnation(), nowNs);
            }
        }
    }

    private void onPartitionFailed(ReplicationEvent event) {
        LanePartition partition = event.partition();
        Throwable cause = event.command.cause();
        if (partition == null || cause == null) {
            return;
        }
        int epoch = partition.progress.leaderEpoch();
        endRole(partition);
        partition.served.resign(epoch);
        fetcher.onLogFailed(partition.followed);
        fetches.onRoleChanged(partition.served, nowNs);
        consumes.onRoleChanged(partition.served);
        markChanged(partition);
        LaneCounters.add(context.counters().partitionsFailed(), 1);
        context.conductor().partitionFailed(partition.id, cause);
    }

    private void onFence() {
        leading.forEach(unreplicated::onStopped);
        fetcher.onFence();
        partitions.forEach(this::fence);
        fetches.closeAll();
    }

    private void fence(LanePartition partition) {
        endRole(partition);
        partition.progress.forgetState();
        partition.served.resign(-1);
        fetcher.unfollow(partition.followed);
        fetches.onRoleChanged(partition.served, nowNs);
        consumes.onRoleChanged(partition.served);
        markChanged(partition);
    }

    private void markChanged(LanePartition partition) {
        if (!partition.progress.isChanged()) {
            changed.add(partition);
            partition.progress.markChanged();
        }
    }

    private final class Decisions implements LeaderDecisions {
        private final LanePartition partition;

        private Decisions(LanePartition partition) {
            this.partition = partition;
        }

        @Override
        public boolean isIsrFrozen() {
            return context.lease().isLapsed(partition.append.self().incarnation());
        }

        @Override
        public boolean isStoreEmbedded() {
            return context.lease().isStoreEmbedded().getAsBoolean();
        }

        @Override
        public void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons) {
            context.conductor().proposeIsr(partition.id, proposed, shrinkReasons);
        }

        @Override
        public void highWatermarkAdvanced(long highWatermark) {
            if (!faults.checkHighWatermark(partition, highWatermark)) {
                return;
            }
            partition.progress.moveHighWatermark(highWatermark);
            fetches.onOffsetUpdate(partition.served);
            consumes.onHighWatermark(partition.served);
            markChanged(partition);
            if (!partition.pending.isDue()) {
                advanced.add(partition);
                partition.pending.markDue();
            }
        }
    }
}
