package io.tidemark.pipeline;

import com.lmax.disruptor.InsufficientCapacityException;
import io.tidemark.image.BrokerRegistration;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.transport.local.LocalLane;
import io.tidemark.transport.local.LocalMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends events to a lane through its ring, and wakes the lane. Thread-safe and non-blocking. Events from one thread are
 * handled in order.
 *
 * <p>A method returns false, with no effect, if the ring is full or the lane is closed. The caller retries later.
 */
public final class LaneProxy implements LocalLane {
    private final LaneRing ring;

    LaneProxy(LaneRing ring) {
        this.ring = ring;
    }

    /**
     * Sets the identity used in handshakes and enables connections between brokers. Must precede the incarnation's
     * first {@link #applyState}.
     */
    public boolean registered(Replica self, String clusterId) {
        ReplicationEvent event = claim(EventType.REGISTERED);
        if (event == null) {
            return false;
        }
        event.replica = self;
        event.text = clusterId;
        return publish(event);
    }

    /** Applies a partition state unless it is stale, so states may be repeated or reordered. */
    public boolean applyState(PartitionAssignment assignment) {
        ReplicationEvent event = claim(EventType.APPLY_STATE);
        if (event == null) {
            return false;
        }
        event.assignment = assignment;
        return publish(event);
    }

    /**
     * Completes {@link ConductorProxy#proposeIsr} with a definite outcome.
     *
     * @param stored the current state; null if it could not be read and will follow through {@link #applyState}
     */
    public boolean isrResult(
            PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored) {
        ReplicationEvent event = claim(EventType.ISR_RESULT);
        if (event == null) {
            return false;
        }
        event.partitionId = id;
        event.proposed = proposed;
        event.outcome = outcome;
        event.state = stored;
        return publish(event);
    }

    /** Makes a partition's leader prepare a handover. The reply is left in the request. */
    public boolean prepareHandover(HandoverRequest request) {
        ReplicationEvent event = claim(EventType.HANDOVER);
        if (event == null) {
            return false;
        }
        event.handover = request;
        return publish(event);
    }

    /** Replaces the registered brokers. The list must be immutable. */
    public boolean brokers(List<BrokerRegistration> live) {
        ReplicationEvent event = claim(EventType.BROKERS);
        if (event == null) {
            return false;
        }
        event.brokers = live;
        return publish(event);
    }

    /** Reports that a broker's incarnations up to the given one are confirmed dead. */
    public boolean peerDead(int broker, long incarnation) {
        Replica dead = new Replica(broker, incarnation);
        ReplicationEvent event = claim(EventType.PEER_DEAD);
        if (event == null) {
            return false;
        }
        event.replica = dead;
        return publish(event);
    }

    /** Runs a log's owner-only maintenance. If this returns false, the next append or maintenance pass covers it. */
    public boolean logWork(Log log) {
        ReplicationEvent event = claim(EventType.LOG_WORK);
        if (event == null) {
            return false;
        }
        event.log = log;
        return publish(event);
    }

    /** Reports a corrupt log. If this returns false, a later check finds the corruption again. */
    public boolean logCorrupt(Log log, CorruptLogException corruption) {
        ReplicationEvent event = claim(EventType.LOG_CORRUPT);
        if (event == null) {
            return false;
        }
        event.log = log;
        event.cause = corruption;
        return publish(event);
    }

    /** Completes an fsync; {@code failure} is null on success. */
    boolean flushed(LanePartition partition, @Nullable Throwable failure) {
        ReplicationEvent event = claim(EventType.FLUSHED);
        if (event == null) {
            return false;
        }
        event.partition = partition;
        event.cause = failure;
        return publish(event);
    }

    /**
     * Removes a partition and releases its log. Its pending requests fail with UNKNOWN_TOPIC or NOT_LEADER.
     *
     * @param released runs on the lane's thread afterwards, even if the lane did not have the partition
     */
    public boolean release(PartitionId id, Runnable released) {
        ReplicationEvent event = claim(EventType.RELEASE);
        if (event == null) {
            return false;
        }
        event.partitionId = id;
        event.released = released;
        return publish(event);
    }

    /**
     * Sends the reply to a forwarded request, unless the connection has closed.
     *
     * @param header the SBE header and message; ownership passes to the lane
     */
    public boolean reply(long connectionId, byte[] header) {
        ReplicationEvent event = claim(EventType.REPLY);
        if (event == null) {
            return false;
        }
        event.connectionId = connectionId;
        event.bytes = header;
        return publish(event);
    }

    /**
     * Handles session loss: clears all roles, fails pending requests with COORDINATION_LOST and closes fetch
     * connections. {@link #registered} and {@link #applyState} restore the roles.
     */
    public boolean fence(String reason) {
        ReplicationEvent event = claim(EventType.FENCE);
        if (event == null) {
            return false;
        }
        event.text = reason;
        return publish(event);
    }

    /** Triggers a duty cycle, to distinguish an idle lane from a stalled one. */
    public boolean ping() {
        ReplicationEvent event = claim(EventType.NONE);
        return event != null && publish(event);
    }

    /** Returns a counter that increases with every duty cycle and every event. */
    public long moves() {
        return ring.moves();
    }

    /**
     * Wakes the lane and stops it from parking, so that its runner can close promptly. Later events are rejected, and
     * those still queued are dropped when the agent closes.
     */
    public void stop() {
        ring.stop();
    }

    @Override
    public boolean isClosed() {
        return ring.isStopped();
    }

    @Override
    public boolean offer(LocalMessage request) {
        long sequence = ring.hasRoomForClients() ? claim() : -1;
        if (sequence < 0) {
            return false;
        }
        ring.get(sequence).localRequest = request;
        ring.publish(sequence);
        return true;
    }

    @Override
    public void wakeUp() {
        ring.waker().wakeUp();
    }

    /** The caller must not allocate before {@link #publish}, because an unpublished slot blocks the ring. */
    private @Nullable ReplicationEvent claim(EventType type) {
        long sequence = claim();
        if (sequence < 0) {
            return null;
        }
        ReplicationEvent event = ring.get(sequence);
        event.type = type;
        event.sequence = sequence;
        return event;
    }

    private boolean publish(ReplicationEvent event) {
        ring.publish(event.sequence);
        return true;
    }

    private long claim() {
        if (ring.isStopped()) {
            return -1;
        }
        try {
            return ring.tryNext();
        } catch (InsufficientCapacityException e) {
            return -1;
        }
    }
}
