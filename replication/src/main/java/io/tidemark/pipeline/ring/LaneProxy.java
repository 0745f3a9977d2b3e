package io.tidemark.pipeline.ring;

import com.lmax.disruptor.InsufficientCapacityException;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.Log;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.event.EventType;
import io.tidemark.pipeline.event.HandoverRequest;
import io.tidemark.pipeline.event.IsrOutcome;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.state.LanePartition;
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
    private static final long NO_SLOT = -1;

    private final LaneRing ring;

    public LaneProxy(LaneRing ring) {
        this.ring = ring;
    }

    /**
     * Sets the identity used in handshakes and enables connections between brokers. Must precede the incarnation's
     * first {@link #applyState}.
     */
    public boolean registered(Replica self, String clusterId) {
        long slot = claim(EventType.REGISTERED, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillRegistered(self, clusterId);
        return publish(slot);
    }

    /** Applies a partition state unless it is stale, so states may be repeated or reordered. */
    public boolean applyState(PartitionAssignment assignment) {
        long slot = claim(EventType.APPLY_STATE, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillApplyState(assignment);
        return publish(slot);
    }

    /**
     * Completes {@code ConductorProxy.proposeIsr} with a definite outcome.
     *
     * @param stored the current state; null if it could not be read and will follow through {@link #applyState}
     */
    public boolean isrResult(
            PartitionId id, PartitionState proposed, IsrOutcome outcome, @Nullable PartitionState stored) {
        long slot = claim(EventType.ISR_RESULT, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillIsrResult(id, proposed, outcome, stored);
        return publish(slot);
    }

    /** Makes a partition's leader prepare a handover. The reply is left in the request. */
    public boolean prepareHandover(HandoverRequest request) {
        long slot = claim(EventType.HANDOVER, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillHandover(request);
        return publish(slot);
    }

    /** Replaces the registered brokers. The list must be immutable. */
    public boolean brokers(List<BrokerRegistration> live) {
        long slot = claim(EventType.BROKERS, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillBrokers(live);
        return publish(slot);
    }

    /** Reports that a broker's incarnations up to the given one are confirmed dead. */
    public boolean peerDead(int broker, long incarnation) {
        Replica dead = new Replica(broker, incarnation);
        long slot = claim(EventType.PEER_DEAD, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillPeerDead(dead);
        return publish(slot);
    }

    /** Runs a log's owner-only maintenance. If this returns false, the next append or maintenance pass covers it. */
    public boolean logWork(Log log) {
        long slot = claim(EventType.LOG_WORK, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillLogWork(log);
        return publish(slot);
    }

    /** Reports a corrupt log. If this returns false, a later check finds the corruption again. */
    public boolean logCorrupt(Log log, CorruptLogException corruption) {
        long slot = claim(EventType.LOG_CORRUPT, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillLogCorrupt(log, corruption);
        return publish(slot);
    }

    /** Completes an fsync; {@code failure} is null on success. */
    public boolean flushed(LanePartition partition, @Nullable Throwable failure) {
        long slot = claim(EventType.FLUSHED, partition);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillFlushed(failure);
        return publish(slot);
    }

    /**
     * Removes a partition and releases its log. Its pending requests fail with UNKNOWN_TOPIC or NOT_LEADER.
     *
     * @param released runs on the lane's thread afterwards, even if the lane did not have the partition
     */
    public boolean release(PartitionId id, Runnable released) {
        long slot = claim(EventType.RELEASE, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillRelease(id, released);
        return publish(slot);
    }

    /**
     * Sends the reply to a forwarded request, unless the connection has closed.
     *
     * @param header the SBE header and message; ownership passes to the lane
     */
    public boolean reply(long connectionId, byte[] header) {
        long slot = claim(EventType.REPLY, null);
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).command.fillReply(connectionId, header);
        return publish(slot);
    }

    /**
     * Handles session loss: clears all roles, fails pending requests with COORDINATION_LOST and closes fetch
     * connections. {@link #registered} and {@link #applyState} restore the roles.
     */
    public boolean fence() {
        long slot = claim(EventType.FENCE, null);
        return slot != NO_SLOT && publish(slot);
    }

    /** Triggers a duty cycle, to distinguish an idle lane from a stalled one. */
    public boolean ping() {
        long slot = claim(EventType.NONE, null);
        return slot != NO_SLOT && publish(slot);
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
        long slot = ring.hasRoomForClients() ? claim(EventType.NONE, null) : NO_SLOT;
        if (slot == NO_SLOT) {
            return false;
        }
        ring.get(slot).carry(request);
        return publish(slot);
    }

    @Override
    public void wakeUp() {
        ring.waker().wakeUp();
    }

    /** The caller must not allocate before {@link #publish}, because an unpublished slot blocks the ring. */
    private long claim(EventType type, @Nullable LanePartition partition) {
        if (ring.isStopped()) {
            return NO_SLOT;
        }
        try {
            long slot = ring.tryNext();
            ring.get(slot).begin(type, partition);
            return slot;
        } catch (InsufficientCapacityException e) {
            return NO_SLOT;
        }
    }

    private boolean publish(long slot) {
        ring.publish(slot);
        return true;
    }
}
