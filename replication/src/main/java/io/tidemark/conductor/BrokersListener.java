package io.tidemark.conductor;

import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.coordination.Entry;
import io.tidemark.metadata.MetadataFormatException;
import java.util.Map;
import java.util.Optional;

/** Passes the list of registered brokers to the parts that depend on it. */
record BrokersListener(
        ControlPlane plane,
        ClusterView view,
        Lanes lanes,
        ControllerDriver controller,
        MaintenanceAgent disk,
        ConductorEventLogger log)
        implements BrokersWatch.Events {
    @Override
    public void brokers(Map<Integer, KnownBroker> registered) {
        view.registrations().keySet().stream()
                .filter(broker -> !registered.containsKey(broker) && needsFailover(broker))
                .forEach(plane::peerFailed);
        view.brokers(registered);
        disk.brokersSeen(registered.keySet());
        log.changes().brokersChanged();
        lanes.sendBrokers(view);
        controller.brokersChanged(plane.nowNs());
    }

    /** False if the broker was replaced before its registration ended, or is this one. */
    private boolean needsFailover(int broker) {
        return broker != plane.brokerId()
                && view.states().stream()
                        .flatMap(partition -> partition.state().isr().stream())
                        .anyMatch(member -> member.broker() == broker);
    }

    @Override
    public void ownKey(Optional<Entry> entry, long revision) {
        if (plane.isServing()) {
            plane.session().ownKeySeen(entry, revision);
        }
    }

    @Override
    public void malformedValue(MetadataFormatException broken) {
        log.malformedValue(broken);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
