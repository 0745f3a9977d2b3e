package io.tidemark.pipeline.append;

import io.tidemark.log.Compression;
import io.tidemark.log.CorruptBatchException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.SizeLimitException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TransactionMarker;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.ProducerTable;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LaneCounters;
import io.tidemark.pipeline.context.LaneFaults;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.pipeline.event.AppendOrigin;
import io.tidemark.pipeline.event.ProduceRequest;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.PartitionRole;
import io.tidemark.pipeline.state.TopicRules;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupsTopic;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends a produce request's batch or marker as the leader.
 *
 * <p>It rejects the request unless this process leads in the requested epoch, the {@link LeaseRule} allows it and, for
 * acks ALL, the stored ISR meets min ISR. It also rejects acks LEADER during a handover. The batch must then pass the
 * checks of its transaction, its producer, its conditions and its topic, in that order.
 */
final class LeaderAppends {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderAppends.class);

    private final EpochClock wallClock;
    private final LeaseRule lease;
    private final Supplier<ClusterImage> image;
    private final LaneCounters counters;
    private final LaneFaults faults;
    private final FullLogs fullLogs;
    private final FullDiskErrors fullDisk;
    private final TransactionAppends transactions;
    private final AppendConditions conditions = new AppendConditions();
    private final RecordBatch batch = new RecordBatch();
    private final Set<Compression> reportedCodecs = EnumSet.noneOf(Compression.class);

    LeaderAppends(LaneContext context, LaneFaults faults, FullLogs fullLogs) {
        this.wallClock = context.wallClock();
        this.lease = context.lease();
        this.image = context.image();
        this.counters = context.counters();
        this.faults = faults;
        this.fullLogs = fullLogs;
        this.fullDisk = new FullDiskErrors(context);
        this.transactions = new TransactionAppends(wallClock);
    }

    void onProduce(ReplicationEvent event) {
        LanePartition partition = event.partition();
        if (event.hasFailed()) {
            return;
        }
        if (partition == null) {
            event.fail(ErrorCode.UNKNOWN_TOPIC, null);
            return;
        }
        check(event, partition);
        if (event.hasFailed()) {
            event.appendResult.notAppended();
            return;
        }
        ProduceRequest request = event.produce;
        try {
            TransactionMarker marker = request.marker();
            if (marker != null) {
                appendMarker(event, partition, marker);
                return;
            }
            batch.wrap(request.buffer(), request.index(), request.length());
            if (batch.sizeInBytes() != request.length()) {
                event.fail(
                        ErrorCode.INVALID_REQUEST,
                        "a produce request must contain exactly one batch: batchBytes=" + batch.sizeInBytes()
                                + ", payloadBytes=" + request.length());
                return;
            }
            if (batch.isControl()) {
                batch.ensureValid();
                event.fail(ErrorCode.INVALID_REQUEST, "clients cannot append control batches");
                return;
            }
            append(event, partition);
        } catch (CorruptBatchException e) {
            event.fail(ErrorCode.CORRUPT_BATCH, e.getMessage());
        } catch (MissingCodecException e) {
            // Some Kafka clients show only the error code.
            if (reportedCodecs.add(batch.compression())) {
                LOG.error("the broker rejects compressed batches, because {}", e.getMessage());
            }
            event.fail(ErrorCode.INVALID_REQUEST, "on the broker that leads the partition, " + e.getMessage());
        } catch (InvalidBatchException | SizeLimitException e) {
            event.fail(ErrorCode.INVALID_REQUEST, e.getMessage());
        } catch (DiskFullException e) {
            fullLogs.add(partition, e);
            event.appendResult.notAppended();
            event.fail(ErrorCode.STORAGE_ERROR, fullDisk.ofLeader(event, partition, e));
        } catch (StorageException e) {
            faults.onStorageError(event, partition, e);
        }
    }

    private void check(ReplicationEvent event, LanePartition partition) {
        PartitionState state = partition.append.state();
        // The progress stage can be behind, but only by produce requests (see RequestDispatcher.canBatch). Such a
        // request changes the leader's answers below only if it was rejected with acks LEADER and NOT_LEADER. The
        // reason for that rejection then still applies to this request.
        PartitionLeader leader = partition.progress.leader();
        int epoch = event.produce.leaderEpoch();
        int acks = event.produce.acks();
        if (partition.append.hasFailed()) {
            event.fail(ErrorCode.STORAGE_ERROR, null);
        } else if (state == null) {
            failUnstored(event, ErrorCode.NOT_LEADER);
        } else if (epoch != ProduceRequest.ANY && epoch > state.leaderEpoch()) {
            event.fail(ErrorCode.UNKNOWN_EPOCH, null);
        } else if (partition.append.role() != PartitionRole.LEADER) {
            failUnstored(event, ErrorCode.NOT_LEADER);
        } else if (acks != AcksCode.ALL && partition.handle.settings().isReplaced(state.leaderEpoch())) {
            // The request overtook the role change. With acks ALL, that change fails it unless it has committed.
            event.fail(ErrorCode.NOT_LEADER, null);
        } else if (acks == AcksCode.LEADER && leader != null && leader.isHandingOver()) {
            event.fail(ErrorCode.NOT_LEADER, "the leader is handing the partition over; nothing was appended");
        } else if (acks == AcksCode.LEADER && leader != null && leader.mustListElr()) {
            event.fail(
                    ErrorCode.NOT_LEADER,
                    "the leader must first store which replicas are behind, which needs a majority of the embedded"
                            + " ZooKeeper's members; nothing was appended");
        } else if (epoch != ProduceRequest.ANY && epoch < state.leaderEpoch()) {
            event.fail(ErrorCode.STALE_EPOCH, null);
        } else if (!lease.allows(acks, state) || lacksLease(event.produce, partition, state)) {
            failUnstored(event, ErrorCode.COORDINATION_LOST);
        } else if (acks == AcksCode.ALL && !state.hasMinIsr()) {
            List<Integer> full = leader == null ? List.of() : leader.followersWithFullDisks();
            event.fail(
                    ErrorCode.NOT_ENOUGH_REPLICAS,
                    "too few replicas in sync: partition=" + partition.id + ", isr=" + state.isr() + ", minIsr="
                            + state.effectiveMinIsr() + "; nothing was appended"
                            + fullDisk.ofFollowers(event, partition, full));
        }
    }

    /** Returns whether a request cannot continue without a lease, although other writes with acks ALL can (R10a). */
    private boolean lacksLease(ProduceRequest request, LanePartition partition, PartitionState state) {
        if (request.requiredEpoch() != ProduceRequest.ANY) {
            // The application is told that this leadership ends with the session.
            return !lease.continuesAll() && lease.isLapsed(state.leader().incarnation());
        }
        return lease.mayMissUncleanElection(state) && (request.isConditional() || electsUncleanly(partition));
    }

    private boolean electsUncleanly(LanePartition partition) {
        return image.get()
                .topic(partition.id.topicId())
                .filter(topic -> topic.config().isUncleanElectionAllowed())
                .isPresent();
    }

    /** The code can also follow an append. A conditional request gets one that says that nothing was stored. */
    private static void failUnstored(ReplicationEvent event, ErrorCode code) {
        if (event.produce.isConditional()) {
            event.fail(ErrorCode.STALE_EPOCH, code.text());
        } else {
            event.fail(code, null);
        }
    }

    /** No limit or rule of the topic applies to a marker, which could otherwise never be written. */
    private void appendMarker(ReplicationEvent event, LanePartition partition, TransactionMarker wanted) {
        long endOffset = partition.log.logEndOffset();
        TransactionMarker marker = TransactionAppends.markerToAppend(wanted, partition);
        if (marker == null) {
            // The reply waits for the log end, which covers the earlier marker.
            event.appendResult.alreadyStored(-1, endOffset, -1);
            return;
        }
        int epoch = partition.append.leaderEpoch();
        DirectBuffer bytes = transactions.encode(marker, endOffset, epoch);
        faults.touch(partition);
        long nextOffset = partition.log.replica().appendReplicated(bytes, 0, bytes.capacity(), epoch);
        event.appendResult.appendedMarker(marker, endOffset, nextOffset);
        batch.wrap(bytes, 0, bytes.capacity());
        ProducerReplay.track(partition, batch, endOffset, batch.maxTimestamp());
        counters.onAppended(batch.recordCount());
    }

    private void append(ReplicationEvent event, LanePartition partition) {
        boolean isOfClient = event.produce.origin() != AppendOrigin.COORDINATOR;
        // A coordinator has checked its own batches, which have no sequence numbers.
        boolean opens = isOfClient && TransactionAppends.admit(event, partition, batch);
        if (event.hasFailed()) {
            return;
        }
        ProducerTable producers = partition.handle.producers();
        TopicRules rules = partition.handle.settings().rules();
        long producerId = !isOfClient && batch.isTransactional() ? -1 : batch.producerId();
        int records = batch.recordCount();
        ProducerTable.Check check = producers.check(producerId, batch.producerEpoch(), batch.baseSequence(), records);
        // The first batch of a transaction cannot be a duplicate.
        if (producers.hasEvicted()
                && !opens
                && ForgottenProducers.rejectIfEvicted(event, partition, batch, check, wallClock.time())) {
            return;
        }
        // A duplicate skips its conditions, because its first attempt has already moved the log end (R11a).
        if (event.produce.isConditional() && check != ProducerTable.Check.DUPLICATE) {
            faults.touch(partition);
            if (!conditions.admit(event, partition, batch, partition.append.leaderEpoch())) {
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
                long baseOffset = store(event, partition, rules);
                if (!event.hasFailed()) {
                    onStored(event, partition, baseOffset);
                }
            }
            case DUPLICATE -> {
                // The original may be uncommitted. With acks ALL, the reply waits for the original's end (R11).
                boolean hasAppendTime = rules.usesAppendTime()
                        || (rules.replacesFarTimestamps() && producers.duplicateTimestamp() != batch.maxTimestamp());
                event.appendResult.alreadyStored(
                        producers.duplicateBaseOffset(),
                        producers.duplicateNextOffset(),
                        hasAppendTime ? producers.duplicateTimestamp() : -1);
            }
            case DUPLICATE_UNKNOWN -> event.fail(ErrorCode.DUPLICATE_SEQUENCE, null);
            case OUT_OF_ORDER -> event.fail(ErrorCode.OUT_OF_ORDER_SEQUENCE, null);
            case STALE_EPOCH -> event.fail(ErrorCode.STALE_PRODUCER_EPOCH, null);
        }
    }

    /** Appends the batch and returns its base offset. If it breaks a rule of the topic, fails the event instead. */
    private long store(ReplicationEvent event, LanePartition partition, TopicRules rules) {
        ProduceRequest request = event.produce;
        if (request.origin() == AppendOrigin.COORDINATOR && GroupsTopic.hasId(partition.id.topicId())) {
            // A coordinator sets the offset and epoch itself, and the limits for producers do not apply to it.
            partition
                    .log
                    .replica()
                    .appendReplicated(
                            request.buffer(), request.index(), request.length(), partition.append.leaderEpoch());
            return batch.baseOffset();
        }
        if ((request.length() > rules.size().bytes() || rules.limitsTimestamps())
                && new RecordCheck(partition, rules, wallClock.time()).rejects(event, batch)) {
            return -1;
        }
        try {
            return appendOrCorrect(event, partition, rules);
        } catch (InvalidBatchException e) {
            if (batch.isValid() && new RecordCheck(partition, rules, wallClock.time()).rejects(event, batch)) {
                return -1;
            }
            throw e;
        }
    }

    private long appendOrCorrect(ReplicationEvent event, LanePartition partition, TopicRules rules) {
        ProduceRequest request = event.produce;
        int epoch = partition.append.leaderEpoch();
        // Each offset of a producer's batch has a sequence number, so only a batch without a producer may skip offsets.
        if (request.expectedOffset() != ProduceRequest.ANY && batch.producerId() < 0) {
            return partition
                    .log
                    .replica()
                    .producers()
                    .appendWithGaps(request.buffer(), request.index(), request.length(), epoch, rules.log());
        }
        try {
            return partition
                    .log
                    .replica()
                    .append(request.buffer(), request.index(), request.length(), epoch, rules.log());
        } catch (InvalidBatchException e) {
            DirectBuffer corrected = event.localRequest() == null ? null : MaxTimestamp.corrected(batch);
            if (corrected == null) {
                throw e;
            }
            batch.wrap(corrected, 0, request.length());
            return partition.log.replica().append(corrected, 0, request.length(), epoch, rules.log());
        }
    }

    private void onStored(ReplicationEvent event, LanePartition partition, long baseOffset) {
        long appendTimeMs = partition.log.replica().lastAppendTimeMs();
        int records = batch.recordCount();
        event.appendResult.appended(baseOffset, partition.log.logEndOffset(), appendTimeMs);
        ProducerReplay.track(partition, batch, baseOffset, appendTimeMs < 0 ? batch.maxTimestamp() : appendTimeMs);
        counters.onAppended(records);
        if (event.produce.origin() != AppendOrigin.COORDINATOR) {
            partition.served.traffic().onProduced(records, event.produce.length());
        }
        if (event.localRequest() != null) {
            LaneCounters.add(counters.recordsAppendedLocal(), records);
        }
    }
}
