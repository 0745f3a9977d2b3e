package io.tidemark.pipeline.event;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.metadata.image.BrokerRegistration;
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
public final class Command {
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

    public void fillRegistered(Replica process, String cluster) {
        self = process;
        clusterId = cluster;
    }

    public void fillBrokers(List<BrokerRegistration> live) {
        brokers = live;
    }

    public void fillPeerDead(Replica process) {
        deadPeer = process;
    }

    public void fillApplyState(PartitionAssignment newAssignment) {
        assignment = newAssignment;
    }

    public void fillIsrResult(
            PartitionId id, PartitionState proposal, IsrOutcome result, @Nullable PartitionState current) {
        partitionId = id;
        proposed = proposal;
        outcome = result;
        stored = current;
    }

    public void fillHandover(HandoverRequest request) {
        handover = request;
    }

    public void fillRelease(PartitionId id, Runnable then) {
        partitionId = id;
        released = then;
    }

    public void fillLogWork(Log idle) {
        log = idle;
    }

    public void fillLogCorrupt(Log corrupt, CorruptLogException corruption) {
        log = corrupt;
        cause = corruption;
    }

    public void fillFlushed(@Nullable Throwable failure) {
        cause = failure;
    }

    public void fillPartitionFailed(Throwable failure) {
        cause = failure;
    }

    public void fillReply(long connection, byte[] header) {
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

    public Replica self() {
        return Objects.requireNonNull(self);
    }

    public String clusterId() {
        return Objects.requireNonNull(clusterId);
    }

    public List<BrokerRegistration> brokers() {
        return Objects.requireNonNull(brokers);
    }

    public Replica deadPeer() {
        return Objects.requireNonNull(deadPeer);
    }

    public PartitionAssignment assignment() {
        return Objects.requireNonNull(assignment);
    }

    public PartitionId partitionId() {
        return Objects.requireNonNull(partitionId);
    }

    public PartitionState proposed() {
        return Objects.requireNonNull(proposed);
    }

    public IsrOutcome outcome() {
        return Objects.requireNonNull(outcome);
    }

    /** Returns null if the conductor could not read the stored state. */
    public @Nullable PartitionState stored() {
        return stored;
    }

    public HandoverRequest handover() {
        return Objects.requireNonNull(handover);
    }

    public Runnable released() {
        return Objects.requireNonNull(released);
    }

    public Log log() {
        return Objects.requireNonNull(log);
    }

    /** Returns why the log or its fsync failed, or null after a successful fsync. */
    public @Nullable Throwable cause() {
        return cause;
    }

    public long connectionId() {
        return connectionId;
    }

    public byte[] reply() {
        return Objects.requireNonNull(reply);
    }
}
