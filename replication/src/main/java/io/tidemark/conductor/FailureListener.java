package io.tidemark.conductor;

import io.tidemark.conductor.failure.FailureDetector;
import io.tidemark.partition.Replica;
import java.util.Set;

/** Logs dead brokers and reports them to the lanes. */
record FailureListener(ControlPlane plane, Lanes lanes, ConductorEventLogger log) implements FailureDetector.Events {
    @Override
    public void peerDead(int broker, long incarnation) {
        log.changes().probeFailed(broker, incarnation, plane.nowNs());
        plane.peerFailed(broker);
        lanes.broadcast(lane -> lane.peerDead(broker, incarnation));
    }

    @Override
    public void evicted(Replica dead, Set<Replica> witnesses) {
        log.evicted(dead, witnesses);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
