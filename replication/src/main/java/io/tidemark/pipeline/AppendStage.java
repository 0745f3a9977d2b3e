package io.tidemark.pipeline;

import io.tidemark.fetch.LogEpochs;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.image.ClusterImage;
import io.tidemark.log.CorruptBatchException;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.SizeLimitException;
import io.tidemark.log.StorageException;
import io.tidemark.partition.EpochHistory;
import io.tidemark.partition.PartitionFollower;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.StoreRollback;
import io.tidemark.transport.ReceivedBatches;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.KafkaAppend;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;

/**
 * The first stage, and the only writer of logs and producer tables. Appends, truncates, starts epochs, and derives this
 * broker's role from each partition state. Later stages read the role from the event.
 *
 * <p>A produce request is rejected unless this process leads in the requested epoch, the {@link LeaseRule} allows it
 * and, for acks ALL, the stored ISR meets min ISR. Acks LEADER is also rejected during a handover.
 */
final class AppendStage {
    private static final int ANY_EPOCH = -1;

    /** The logs that this thread owns. */
    private final Set<Log> logs = new HashSet<>();

    private final PartitionMap<LanePartition> partitions;
    private final PartitionMap<ServedPartition> served;
    private final int lane;
    private final EpochClock wallClock;
    private final LeaseRule lease;
    private final LaneCounters counters;
    private final Supplier<ClusterImage> image;
    private final LaneFaults faults;
    private final CompactionGuard compaction;
    private final FullLogs fullLogs;
    private final TransactionAppends transactions;
    private final RecordBatch batch = new RecordBatch();
    private final AppendConditions conditions = new AppendConditions();
    private final Consumer<LanePartition> forget = this::forgetRole;

    AppendStage(
            PartitionMap<LanePartition> partitions,
            PartitionMap<ServedPartition> served,
            LaneContext context,
            LaneFaults faults,
            FullLogs fullLogs) {
        this.partitions = partitions;
        this.served = served;
        this.lane = context.config().lane();
        this.wallClock = context.wallClock();
        this.lease = context.lease();
        this.counters = context.counters();
        this.image = context.image();
        this.faults = faults;
        this.compaction = new CompactionGuard(faults);
        this.fullLogs = fullLogs;
        this.transactions = new TransactionAppends(wallClock);
    }

    void onEvent(ReplicationEvent event) {
        switch (event.type) {
            case PRODUCE -> onProduce(event);
            case REPLICA_DATA -> onReplicaData(event);
            case REPLICA_OFFSETS -> compaction.onReply(event);
            case REPLICA_DIVERGED -> onReplicaDiverged(event);
            case REPLICA_RESTART -> onReplicaRestart(event);
            case APPLY_STATE -> onApplyState(event);
            case ISR_RESULT -> onIsrResult(event);
            case PARTITION_FAILED -> onPartitionFailed(event);
            case FLUSHED -> onFlushed(event);
            case LOG_WORK -> onLogWork(event);
            case LOG_CORRUPT -> onLogCorrupt(event);
            case RELEASE -> onRelease(event);
            case FENCE -> partitions.forEach(forget);
            default -> {
                // Other events affect neither logs nor roles.
            }
        }
    }

    /** Rolls or releases an idle log's active segment, so that retention can proceed and files can be closed. */
    private void onLogWork(ReplicationEvent event) {
        Log log = event.log;
        if (log == null || !logs.contains(log)) {
            // The log was released, and another thread may be closing it.
            return;
        }
        try {
            log.doOwnerWork();
        } catch (StorageException | IllegalStateException e) {
            // A failed log throws again on the next append or fetch, which fences the partition. A closed log needs no
            // action.
            event.text = e.getMessage();
        }
    }

    private void onLogCorrupt(ReplicationEvent event) {
        if (event.cause instanceof CorruptLogException corruption) {
            // At most one lane owns the log.
            partitions.forEach(partition -> {
                if (partition.log.equals(event.log)) {
                    faults.onCorruption(partition.served, corruption);
                }
            });
        }
    }

    private void onFlushed(ReplicationEvent event) {
        LanePartition partition = event.partition;
        Throwable failure = event.cause;
        if (partition == null || partitions.get(partition.id) != partition) {
            // The partition was released or reopened during the fsync.
            event.partition = null;
        } else if (failure != null) {
            faults.fail(partition, failure);
        }
    }

    private void onRelease(ReplicationEvent event) {
        PartitionId id = event.partitionId;
        if (id == null) {
            return;
        }
        LanePartition partition = partitions.remove(id);
        served.remove(id);
        counters.metrics().onReleased(id);
        event.partition = partition;
        if (partition != null) {
            disown(partition);
            // Blocks appends through remaining references, such as a fetch reply in flight.
            partition.failed = true;
            forgetRole(partition);
        }
    }

    private void disown(LanePartition partition) {
        logs.remove(partition.log);
        partition.handle.producers().clear();
    }

    private void onProduce(ReplicationEvent event) {
        LanePartition partition = event.partition;
        DirectBuffer buffer = event.buffer;
        if (event.code != ErrorCode.NONE) {
            return;
        }
        if (partition == null || buffer == null) {
            event.fail(ErrorCode.UNKNOWN_TOPIC, null);
            return;
        }
        check(event, partition);
        if (event.code != ErrorCode.NONE) {
            AppendConditions.markNotStored(event);
            return;
        }
        try {
            if (event.marker != null) {
                appendMarker(event, partition);
                return;
            }
            batch.wrap(buffer, event.index, event.length);
            if (batch.sizeInBytes() != event.length) {
                event.fail(
                        ErrorCode.INVALID_REQUEST,
                        "a produce request must contain exactly one batch: batchBytes=" + batch.sizeInBytes()
                                + ", payloadBytes=" + event.length);
                return;
            }
            if (batch.isControl()) {
                batch.ensureValid();
                event.fail(ErrorCode.INVALID_REQUEST, "clients cannot append control batches");
                return;
            }
            append(event, partition, buffer);
        } catch (CorruptBatchException e) {
            event.fail(ErrorCode.CORRUPT_BATCH, e.getMessage());
        } catch (InvalidBatchException | SizeLimitException e) {
            event.fail(ErrorCode.INVALID_REQUEST, e.getMessage());
        } catch (DiskFullException e) {
            fullLogs.add(partition, e);
            event.fail(ErrorCode.STORAGE_ERROR, e.getMessage());
        } catch (StorageException e) {
            fail(event, partition, e);
        }
    }

    private void check(ReplicationEvent event, LanePartition partition) {
        PartitionState state = partition.appendState;
        if (partition.failed) {
            event.fail(ErrorCode.STORAGE_ERROR, null);
        } else if (state == null) {
            event.fail(ErrorCode.NOT_LEADER, null);
        } else if (event.leaderEpoch != ANY_EPOCH && event.leaderEpoch > state.leaderEpoch()) {
            event.fail(ErrorCode.UNKNOWN_EPOCH, null);
        } else if (partition.appendRole != PartitionRole.LEADER) {
            event.fail(ErrorCode.NOT_LEADER, null);
        } else if (event.acks != AcksCode.ALL && partition.handle.settings().isReplaced(state.leaderEpoch())) {
            // The request overtook the role change. With acks ALL, that change fails it unless it has committed.
            event.fail(ErrorCode.NOT_LEADER, null);
        } else if (event.acks == AcksCode.LEADER && partition.leader != null && partition.leader.isHandingOver()) {
            event.fail(ErrorCode.NOT_LEADER, "the leader is handing the partition over; nothing was appended");
        } else if (event.leaderEpoch != ANY_EPOCH
                && !KafkaAppend.isMarker(event.leaderEpoch)
                && event.leaderEpoch < state.leaderEpoch()) {
            event.fail(ErrorCode.STALE_EPOCH, null);
        } else if (!lease.allows(event.acks, state)) {
            event.fail(ErrorCode.COORDINATION_LOST, null);
        } else if (event.acks == AcksCode.ALL && !state.hasMinIsr()) {
            event.fail(
                    ErrorCode.NOT_ENOUGH_REPLICAS,
                    "too few replicas in sync: partition=" + partition.id + ", isr=" + state.isr() + ", minIsr="
                            + state.effectiveMinIsr() + "; nothing was appended");
        }
    }

    /** No limit or rule of the topic applies to a marker, which could otherwise never be written. */
    private void appendMarker(ReplicationEvent event, LanePartition partition) {
        DirectBuffer marker = transactions.prepareMarker(event, partition, leaderEpoch(partition));
        if (marker != null) {
            faults.touch(partition);
            event.baseOffset = event.nextOffset;
            event.nextOffset = partition.log.appendReplicated(marker, 0, marker.capacity(), leaderEpoch(partition));
            event.appended = true;
            trackProducers(partition, marker, 0, marker.capacity());
        }
    }

    private void append(ReplicationEvent event, LanePartition partition, DirectBuffer buffer) {
        // A coordinator has checked its own batches, which have no sequence numbers.
        boolean opens = event.source != null && TransactionAppends.admit(event, partition, batch);
        if (event.code != ErrorCode.NONE) {
            return;
        }
        ProducerTable producers = partition.handle.producers();
        TopicRules rules = partition.handle.settings().rules();
        long producerId = event.source == null && batch.isTransactional() ? -1 : batch.producerId();
        int records = batch.recordCount();
        ProducerTable.Check check = producers.check(producerId, batch.producerEpoch(), batch.baseSequence(), records);
        // The first batch of a transaction cannot be a duplicate.
        if (producers.hasEvicted()
                && !opens
                && ForgottenProducers.rejectIfEvicted(event, partition, batch, check, wallClock.time())) {
            return;
        }
        if (event.isConditional && check != ProducerTable.Check.DUPLICATE) {
            faults.touch(partition);
            if (!conditions.admit(event, partition, batch, leaderEpoch(partition))) {
                return;
            }
            check = ProducerTable.Check.APPEND;
        }
        if (check != ProducerTable.Check.APPEND) {
            // The log validates only what it appends. Validate here so that a batch with a corrupt producer id or
            // sequence is not mistaken for a duplicate.
            batch.ensureValid();
        }
        // A new transaction may reuse the sequence numbers of a write that failed for its producer, but was stored.
        switch (opens && check == ProducerTable.Check.DUPLICATE ? ProducerTable.Check.OUT_OF_ORDER : check) {
            case APPEND, UNKNOWN_PRODUCER -> {
                if (check != ProducerTable.Check.APPEND && !ForgottenProducers.resume(event, partition, batch, opens)) {
                    return;
                }
                faults.touch(partition);
                if (!store(event, partition, buffer, rules)) {
                    return;
                }
                event.appendTimeMs = partition.log.lastAppendTimeMs();
                long timestamp = event.appendTimeMs < 0 ? batch.maxTimestamp() : event.appendTimeMs;
                event.nextOffset = partition.log.logEndOffset();
                event.appended = true;
                ProducerReplay.track(partition, batch, event.baseOffset, timestamp);
                LaneCounters.add(counters.batchesAppended(), 1);
                LaneCounters.add(counters.recordsAppended(), records);
                if (event.source != null) {
                    partition.served.traffic().onProduced(records, event.length);
                }
                if (event.localRequest != null) {
                    LaneCounters.add(counters.recordsAppendedLocal(), records);
                }
            }
            case DUPLICATE -> {
                event.baseOffset = producers.duplicateBaseOffset();
                event.nextOffset = producers.duplicateNextOffset();
                if (rules.usesAppendTime()
                        || (rules.replacesFarTimestamps() && producers.duplicateTimestamp() != batch.maxTimestamp())) {
                    event.appendTimeMs = producers.duplicateTimestamp();
                }
            }
            case DUPLICATE_UNKNOWN -> event.fail(ErrorCode.DUPLICATE_SEQUENCE, null);
            case OUT_OF_ORDER -> event.fail(ErrorCode.OUT_OF_ORDER_SEQUENCE, null);
            case STALE_EPOCH -> event.fail(ErrorCode.STALE_PRODUCER_EPOCH, null);
        }
    }

    /** Appends the batch and sets the event's base offset, or fails the event and returns false. */
    private boolean store(ReplicationEvent event, LanePartition partition, DirectBuffer buffer, TopicRules rules) {
        if (event.source == null && GroupsTopic.hasId(partition.id.topicId())) {
            // A coordinator sets the offset and epoch itself, and the limits for producers do not apply to it.
            partition.log.appendReplicated(buffer, event.index, event.length, leaderEpoch(partition));
            event.baseOffset = batch.baseOffset();
            return true;
        }
        if ((event.length > rules.size().bytes() || rules.limitsTimestamps())
                && new RecordCheck(partition, rules, wallClock.time()).rejects(event, batch)) {
            return false;
        }
        try {
            event.baseOffset = appendOrCorrect(event, partition, buffer, rules);
            return true;
        } catch (InvalidBatchException e) {
            if (batch.isValid() && new RecordCheck(partition, rules, wallClock.time()).rejects(event, batch)) {
                return false;
            }
            throw e;
        }
    }

    private long appendOrCorrect(
            ReplicationEvent event, LanePartition partition, DirectBuffer buffer, TopicRules rules) {
        try {
            return partition.log.append(buffer, event.index, event.length, leaderEpoch(partition), rules.log());
        } catch (InvalidBatchException e) {
            DirectBuffer corrected = event.localRequest == null ? null : MaxTimestamp.corrected(batch);
            if (corrected == null) {
                throw e;
            }
            batch.wrap(corrected, 0, event.length);
            return partition.log.append(corrected, 0, event.length, leaderEpoch(partition), rules.log());
        }
    }

    private void onReplicaData(ReplicationEvent event) {
        LanePartition partition = event.partition;
        DirectBuffer buffer = event.buffer;
        if (partition == null || buffer == null || partition.failed || partition.appendRole != PartitionRole.FOLLOWER) {
            event.fail(ErrorCode.NOT_REPLICA, null);
            return;
        }
        if (!compaction.onReply(event)) {
            return;
        }
        long before = partition.log.logEndOffset();
        faults.touch(partition);
        try {
            int length = partition.received.usableBytes(
                    batch, buffer, event.index, event.length, before, ReceivedBatches.UNBOUNDED);
            if (length == 0) {
                return;
            }
            restartAtBatchBoundary(partition, buffer, event);
            partition.log.appendReplicated(buffer, event.index, length, leaderEpoch(partition));
            event.appended = true;
            trackProducers(partition, buffer, event.index, length);
            partition.served.traffic().onFetchedFromLeader(length);
        } catch (InvalidBatchException e) {
            event.fail(ErrorCode.CORRUPT_BATCH, e.getMessage());
            compaction.onRejectedBatch(event, partition, buffer);
        } catch (DiskFullException e) {
            fullLogs.add(partition, e);
            event.fail(ErrorCode.STORAGE_ERROR, e.getMessage());
        } catch (StorageException e) {
            fail(event, partition, e);
        }
        if (!event.appended && !partition.failed && partition.log.logEndOffset() > before) {
            // The batches before the bad one were appended.
            event.appended = true;
            partition.log.forEachBatch(
                    before, partition.log.logEndOffset(), appended -> trackProducers(partition, appended));
        }
    }

    /** A log that restarted at the leader's log start may be inside a batch, which can only be stored whole. */
    private void restartAtBatchBoundary(LanePartition partition, DirectBuffer buffer, ReplicationEvent event) {
        long end = partition.log.logEndOffset();
        if (end > 0 && end == partition.log.logStartOffset()) {
            batch.wrap(buffer, event.index, event.length);
            if (batch.baseOffset() >= 0 && batch.baseOffset() < end && end < batch.nextOffset() && batch.isValid()) {
                partition.handle.gauge().truncating(batch.baseOffset());
                partition.log.truncateFullyAndStartAt(batch.baseOffset());
            }
        }
    }

    private void trackProducers(LanePartition partition, DirectBuffer buffer, int index, int length) {
        int at = index;
        int end = index + length;
        while (at < end) {
            batch.wrap(buffer, at, end - at);
            trackProducers(partition, batch);
            at += batch.sizeInBytes();
            LaneCounters.add(counters.batchesAppended(), 1);
            LaneCounters.add(counters.recordsAppended(), batch.recordCount());
        }
    }

    private static void trackProducers(LanePartition partition, RecordBatch appended) {
        ProducerReplay.track(partition, appended, appended.baseOffset(), appended.maxTimestamp());
    }

    /** Snapshots the producer tables for the next start. Nothing is appended afterwards. */
    void onClose() {
        partitions.forEach(partition -> {
            if (!partition.failed) {
                ProducerReplay.snapshot(partition, partition.log.logEndOffset());
            }
        });
    }

    private void onReplicaDiverged(ReplicationEvent event) {
        LanePartition partition = event.partition;
        PartitionFollower follower = partition == null ? null : partition.follower;
        if (partition == null
                || follower == null
                || partition.failed
                || partition.appendRole != PartitionRole.FOLLOWER) {
            event.fail(ErrorCode.NOT_REPLICA, null);
            return;
        }
        long target =
                follower.truncationFor(event.divergingEpoch, event.divergingEndOffset, new LogEpochs(partition.log));
        if (follower.wouldLoseCommitted(event.divergingEpoch, event.divergingEndOffset, new LogEpochs(partition.log))) {
            faults.truncationRejected(partition, target);
            event.fail(ErrorCode.DIVERGED, null);
            return;
        }
        faults.touch(partition);
        try {
            if (target < partition.log.logEndOffset()
                    && compaction.allowsTruncation(event, partition, target)
                    && truncate(event, partition, target, partition.log::truncateTo)) {
                rebuildProducers(partition);
            }
        } catch (StorageException e) {
            fail(event, partition, e);
        }
    }

    private void onReplicaRestart(ReplicationEvent event) {
        LanePartition partition = event.partition;
        if (partition == null || partition.failed || partition.appendRole != PartitionRole.FOLLOWER) {
            event.fail(ErrorCode.NOT_REPLICA, null);
            return;
        }
        long logEndOffset = partition.log.logEndOffset();
        boolean empty = new LogEpochs(partition.log).lastBatchEpoch() == EpochHistory.NO_EPOCH;
        if (event.logStartOffset < 0 || (logEndOffset >= event.logStartOffset && !empty)) {
            // Discard a log without comparing epochs only if it is empty or ends before the leader's log start.
            event.fail(ErrorCode.OFFSET_OUT_OF_RANGE, null);
            return;
        }
        faults.touch(partition);
        try {
            if (truncate(event, partition, event.logStartOffset, partition.log::truncateFullyAndStartAt)) {
                partition.handle.producers().clear();
            }
        } catch (StorageException e) {
            fail(event, partition, e);
        }
    }

    /** Returns false if the disk is full. The log is then unchanged, and the next fetch reply causes a retry. */
    private boolean truncate(ReplicationEvent event, LanePartition partition, long offset, LongConsumer truncation) {
        partition.handle.gauge().truncating(offset);
        try {
            truncation.accept(offset);
        } catch (DiskFullException e) {
            fullLogs.onTruncationRejected(partition, e);
            event.fail(ErrorCode.STORAGE_ERROR, e.getMessage());
            return false;
        }
        fullLogs.onTruncated(partition);
        LaneCounters.add(counters.logTruncations(), 1);
        return true;
    }

    private void rebuildProducers(LanePartition partition) {
        ProducerReplay.rebuild(partition.handle.producers(), partition.log);
    }

    private void onApplyState(ReplicationEvent event) {
        PartitionAssignment assignment = event.assignment;
        if (assignment == null) {
            return;
        }
        LanePartition partition = partitions.get(assignment.id());
        LogHandle handle = assignment.log();
        if (handle != null && (partition == null || partition.failed)) {
            if (partition != null) {
                disown(partition);
            }
            logs.add(handle.log());
            handle.producers().moveToLane(lane);
            partition = new LanePartition(assignment.id(), handle);
            partitions.put(partition.id, partition);
            served.put(partition.id, partition.served);
            counters.metrics().onOpened(partition, image.get());
        }
        event.partition = partition;
        event.state = assignment.state();
        if (partition != null) {
            partition.self = assignment.self();
            applyState(event, partition, assignment.state());
        }
    }

    private void onIsrResult(ReplicationEvent event) {
        LanePartition partition = event.partitionId == null ? null : partitions.get(event.partitionId);
        event.partition = partition;
        PartitionState state = event.state;
        if (partition != null && state != null && partition.appendState != null) {
            applyState(event, partition, state);
        }
    }

    private void applyState(ReplicationEvent event, LanePartition partition, PartitionState state) {
        PartitionState known = partition.appendState;
        if (partition.failed || (known != null && !state.isNewerThan(known))) {
            return;
        }
        PartitionRole role = PartitionRole.of(state, partition.self);
        event.stateChanged = true;
        event.roleChanged = role.isBegunBy(state, known, partition.appendRole);
        event.role = role;
        partition.appendState = state;
        partition.appendRole = role;
        compaction.onState(partition, state);
        if (event.roleChanged && role == PartitionRole.LEADER) {
            if (state.leaderEpoch() < partition.log.latestEpoch()) {
                throw new IllegalStateException(StoreRollback.message("partition=" + partition.log.partition()
                        + ", leaderEpoch=" + state.leaderEpoch() + ", logEpoch=" + partition.log.latestEpoch()));
            }
            LaneCounters.add(counters.leaderEpochs(), 1);
            try {
                partition.log.startEpoch(state.leaderEpoch());
            } catch (StorageException e) {
                fail(event, partition, e);
            }
        }
    }

    private void fail(ReplicationEvent event, LanePartition partition, StorageException cause) {
        event.fail(ErrorCode.STORAGE_ERROR, cause.getMessage());
        faults.fail(partition, cause);
    }

    private void onPartitionFailed(ReplicationEvent event) {
        LanePartition partition = event.partition;
        if (partition != null) {
            partition.failed = true;
            partition.appendRole = PartitionRole.NONE;
        }
    }

    private void forgetRole(LanePartition partition) {
        partition.appendState = null;
        partition.appendRole = PartitionRole.NONE;
    }

    private static int leaderEpoch(LanePartition partition) {
        PartitionState state = partition.appendState;
        return state == null ? -1 : state.leaderEpoch();
    }
}
