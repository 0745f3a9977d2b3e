package io.tidemark.pipeline;

import io.tidemark.image.BrokerRegistration;
import io.tidemark.log.Log;
import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A slot of one of the lane's rings. Its producer sets the first group of fields and owns it until it is published;
 * each stage then sets results for the stages after it.
 */
final class ReplicationEvent {
    EventType type = EventType.NONE;
    /** The slot's position in the ring while {@link LaneProxy} fills it. */
    long sequence;
    /** The event's partition; found by the append stage for ring events. */
    @Nullable
    LanePartition partition;

    @Nullable
    InboundConnection source;

    /** The request of an embedded client, which the lane decodes into this event before the first stage. */
    @Nullable
    LocalMessage localRequest;

    long correlationId;
    /** The request's leader epoch, or -1 for any. */
    int leaderEpoch;

    int acks;
    long receivedNs;
    long deadlineNs;

    /** The time that an offsets request looks up; negative for none. */
    long findTimestamp;

    /** The leader epoch whose end an offsets request looks up; negative for none. */
    int findEpoch;

    /** The finished search of an offsets request that passes the stages for the second time. */
    @Nullable
    TimeLookup lookup;

    /** Whether a produce request has the next two conditions, each of which may be -1 for none. */
    boolean isConditional;

    long expectedOffset;
    int requiredEpoch;

    /** The transaction that a produce request's batch belongs to; negative for none. */
    int transactionNumber = -1;

    /** The marker that a produce request has in place of a batch. */
    @Nullable
    TransactionMarker marker;
    /** Holds the batches at {@link #index}; valid only during this event. */
    @Nullable
    DirectBuffer buffer;

    int index;
    int length;
    /** This and the next three fields come from the leader's fetch reply. */
    long highWatermark;

    long logStartOffset;
    int divergingEpoch;
    long divergingEndOffset;

    @Nullable
    FetchRequestDecoder fetchRequest;

    @Nullable
    ConsumeRequestDecoder consumeRequest;

    @Nullable
    PartitionAssignment assignment;
    /** The partition of an ISR result or a release. */
    @Nullable
    PartitionId partitionId;
    /** The state for later stages to apply. */
    @Nullable
    PartitionState state;

    @Nullable
    PartitionState proposed;

    @Nullable
    IsrOutcome outcome;
    /** All registered brokers. */
    @Nullable
    List<BrokerRegistration> brokers;
    /** This broker, or a dead process. */
    @Nullable
    Replica replica;
    /** The cluster id, or the reason for a fence. */
    @Nullable
    String text;
    /** An encoded reply for {@link #connectionId}, or the record errors of a rejected batch. */
    byte @Nullable [] bytes;

    /** A log with work for its owner. */
    @Nullable
    Log log;
    /** Runs after the partition is released. */
    @Nullable
    Runnable released;

    @Nullable
    HandoverRequest handover;

    long connectionId;
    /** Why a partition or an fsync failed. */
    @Nullable
    Throwable cause;

    /** The result so far. The stages set this and the following fields. */
    ErrorCode code = ErrorCode.NONE;
    /** The message for the client, or null for the code's default. */
    @Nullable
    String message;
    /** The appended batch's first offset, or the log start for an offsets request. */
    long baseOffset;
    /** The appended batch's end, or the end offset for an offsets request. */
    long nextOffset;
    /** The append time that the log gave the batch, or -1. */
    long appendTimeMs = -1;

    /** Set for a successful offsets request. */
    OffsetLookup.Found found = OffsetLookup.Found.NONE;

    PartitionRole role = PartitionRole.NONE;
    /** Whether the log grew. */
    boolean appended;
    /** Whether the request has been replied to or parked. */
    boolean replied;
    /** Whether the role or its epoch changed. */
    boolean roleChanged;
    /** Whether the state is newer than the previous one. */
    boolean stateChanged;

    /** Resets the slot and drops its references. */
    void clear() {
        type = EventType.NONE;
        partition = null;
        source = null;
        localRequest = null;
        buffer = null;
        fetchRequest = null;
        consumeRequest = null;
        lookup = null;
        assignment = null;
        partitionId = null;
        state = null;
        proposed = null;
        outcome = null;
        brokers = null;
        replica = null;
        text = null;
        log = null;
        released = null;
        handover = null;
        bytes = null;
        cause = null;
        code = ErrorCode.NONE;
        message = null;
        role = PartitionRole.NONE;
        appended = false;
        appendTimeMs = -1;
        isConditional = false;
        transactionNumber = -1;
        marker = null;
        replied = false;
        roleChanged = false;
        stateChanged = false;
    }

    /** Sets the error unless one is already set. */
    void fail(ErrorCode newCode, @Nullable String newMessage) {
        if (code == ErrorCode.NONE) {
            code = newCode;
            message = newMessage;
        }
    }
}
