package io.tidemark.pipeline;

import io.tidemark.image.BrokerRegistration;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The input of the events with which the conductor, the sync agent and maintenance instruct a lane. {@code LaneProxy}
 * fills it, and describes the arguments. The lane fills it itself when it finds a dead peer or a failed log.
 *
 * <p>Each {@code fill} method belongs to one event type. An accessor throws for a value that the type does not have.
 */
final class Command {
    private @Nullable Replica self;
    private @Nullable String clusterId;
    private @Nullable List<BrokerRegistration> brokers;
    private @Nullable Replica deadPeer;
    private @Nullable PartitionAssignment assignment;
    private @Nullable PartitionId partitionId;
    private @Nullable PartitionState proposed;
    private @Nullable IsrOutcome outcome;
    private @Nullable PartitionState stored;
    private @Nullable HandoverRequest handover;
    private @Nullable Runnable released;
    private @Nullable Log log;
    private @Nullable Throwable cause;
    private long connectionId;
    private byte @Nullable [] reply;

    void fillRegistered(Replica process, String cluster) {
        self = process;
        clusterId = cluster;
    }

    void fillBrokers(List<BrokerRegistration> live) {
        brokers = live;
    }

    void fillPeerDead(Replica process) {
        deadPeer = process;
    }

    void fillApplyState(PartitionAssignment newAssignment) {
        assignment = newAssignment;
    }

    void fillIsrResult(PartitionId id, PartitionState proposal, IsrOutcome result, @Nullable PartitionState current) {
        partitionId = id;
        proposed = proposal;
        outcome = result;
        stored = current;
    }

    void fillHandover(HandoverRequest request) {
        handover = request;
    }

    void fillRelease(PartitionId id, Runnable then) {
        partitionId = id;
        released = then;
    }

    void fillLogWork(Log idle) {
        log = idle;
    }

    void fillLogCorrupt(Log corrupt, CorruptLogException corruption) {
        log = corrupt;
        cause = corruption;
    }

    void fillFlushed(@Nullable Throwable failure) {
        cause = failure;
    }

    void fillPartitionFailed(Throwable failure) {
        cause = failure;
    }

    void fillReply(long connection, byte[] header) {
        connectionId = connection;
        reply = header;
    }

    void clear() {
        self = null;
        clusterId = null;
        brokers = null;
        deadPeer = null;
        assignment = null;
        partitionId = null;
        proposed = null;
        outcome = null;
        stored = null;
        handover = null;
        released = null;
        log = null;
        cause = null;
        connectionId = 0;
        reply = null;
    }

    Replica self() {
        return Objects.requireNonNull(self);
    }

    String clusterId() {
        return Objects.requireNonNull(clusterId);
    }

    List<BrokerRegistration> brokers() {
        return Objects.requireNonNull(brokers);
    }

    Replica deadPeer() {
        return Objects.requireNonNull(deadPeer);
    }

    PartitionAssignment assignment() {
        return Objects.requireNonNull(assignment);
    }

    PartitionId partitionId() {
        return Objects.requireNonNull(partitionId);
    }

    PartitionState proposed() {
        return Objects.requireNonNull(proposed);
    }

    IsrOutcome outcome() {
        return Objects.requireNonNull(outcome);
    }

    /** Returns null if the conductor could not read the stored state. */
    @Nullable
    PartitionState stored() {
        return stored;
    }

    HandoverRequest handover() {
        return Objects.requireNonNull(handover);
    }

    Runnable released() {
        return Objects.requireNonNull(released);
    }

    Log log() {
        return Objects.requireNonNull(log);
    }

    /** Returns why the log or its fsync failed, or null after a successful fsync. */
    @Nullable
    Throwable cause() {
        return cause;
    }

    long connectionId() {
        return connectionId;
    }

    byte[] reply() {
        return Objects.requireNonNull(reply);
    }
}
