package io.tidemark.conductor;

import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.failure.IsolatedLeaders;
import io.tidemark.conductor.failure.SilenceDetector;
import io.tidemark.partition.Replica;
import java.util.List;

/** Logs brokers that are registered but do not reply, and reports them to the lanes and the controller. */
record SilenceListener(
        ControlPlane plane,
        Lanes lanes,
        MetadataApplier metadata,
        ControllerDriver controller,
        ConductorEventLogger log)
        implements SilenceDetector.Events, IsolatedLeaders.Events {
    @Override
    public void suspected(Replica process, List<Replica> witnesses) {
        log.suspected(process, witnesses);
    }

    @Override
    public void cleared(Replica process) {
        log.cleared(process);
    }

    @Override
    public void removeFollower(Replica process) {
        lanes.broadcast(lane -> lane.peerDead(process.broker(), process.incarnation()));
    }

    @Override
    public void replaced(Replica leader, StoredPartition written) {
        log.isolatedLeaderReplaced(leader, written);
        metadata.partitionSeen(written);
    }

    @Override
    public void peersChanged() {
        controller.brokersChanged(plane.nowNs());
    }

    @Override
    public void readStates() {
        metadata.readAgain();
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
