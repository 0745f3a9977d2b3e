package io.tidemark.conductor;

import io.tidemark.conductor.cluster.BrokersWatch;
import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.failure.FailureDetector;
import io.tidemark.conductor.failure.IsolatedLeaders;
import io.tidemark.conductor.failure.SilenceDetector;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.MoveParticipant;
import io.tidemark.conductor.session.ReturningBrokers;
import io.tidemark.coordination.Entry;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.partition.Replica;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Tells the lanes, the controller and the log that other brokers have registered, left, died or stopped replying. */
final class PeerListener
        implements BrokersWatch.Events, FailureDetector.Events, SilenceDetector.Events, IsolatedLeaders.Events {
    private final int brokerId;
    private final MaintenanceAgent maintenance;
    private final ClusterView view;
    private final ConductorEventLogger log;
    private final Lanes lanes;
    private final MetadataApplier metadata;
    private final ControllerDriver controller;
    private final BrokerSession session;
    private final MoveParticipant moves;
    private final ReturningBrokers returning;
    private final OutdatedBrokers outdated;
    private final ControlPlane plane;

    PeerListener(
            ConductorState state,
            Lanes lanes,
            MetadataApplier metadata,
            ControllerDriver controller,
            BrokerSession session,
            MoveParticipant moves,
            ReturningBrokers returning,
            OutdatedBrokers outdated,
            ControlPlane plane) {
        brokerId = state.context().identity().brokerId();
        maintenance = state.context().maintenance();
        view = state.view();
        log = state.log();
        this.lanes = lanes;
        this.metadata = metadata;
        this.controller = controller;
        this.session = session;
        this.moves = moves;
        this.returning = returning;
        this.outdated = outdated;
        this.plane = plane;
    }

    @Override
    public void brokers(Map<Integer, KnownBroker> registered) {
        session.brokersChanged();
        returning.onStored(outdated.exclude(registered));
        applyBrokers();
    }

    /** Also called in each cycle, because the end of an outage changes the list. */
    void applyBrokers() {
        Map<Integer, KnownBroker> registered = returning.poll(plane.nowNs());
        if (registered == null) {
            return;
        }
        view.registrations().keySet().stream()
                .filter(broker -> !registered.containsKey(broker) && needsFailover(broker))
                .forEach(this::abortMove);
        view.brokers(registered);
        maintenance.brokersSeen(view.registrations());
        log.changes().brokersChanged();
        lanes.sendBrokers(view);
        controller.brokersChanged(plane.nowNs());
    }

    /** False if the broker was replaced before its registration ended, or is this one. */
    private boolean needsFailover(int broker) {
        return broker != brokerId
                && view.states().stream()
                        .flatMap(partition -> partition.state().isr().stream())
                        .anyMatch(member -> member.broker() == broker);
    }

    @Override
    public void ownKey(Optional<Entry> entry, long revision) {
        if (plane.isServing()) {
            session.ownKeySeen(entry, revision);
        }
    }

    @Override
    public void malformedValue(MetadataFormatException broken) {
        log.malformedValue(broken);
    }

    @Override
    public void peerDead(int broker, long incarnation) {
        log.changes().probeFailed(broker, incarnation, plane.nowNs());
        abortMove(broker);
        lanes.broadcast(lane -> lane.peerDead(broker, incarnation));
    }

    @Override
    public void evicted(Replica dead, Set<Replica> witnesses) {
        if (outdated.contains(dead)) {
            log.outdatedControllerEvicted(dead);
        } else {
            log.evicted(dead, witnesses);
        }
    }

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

    /** Aborts a live move of the metadata, if there is one, because it would delay the failover. */
    private void abortMove(int broker) {
        moves.abort("has found that broker " + broker + " has failed");
    }
}
