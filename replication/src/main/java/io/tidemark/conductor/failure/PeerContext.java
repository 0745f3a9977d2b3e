package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import io.tidemark.transport.Transport;
import java.util.Map;

/** What {@link SilenceDetector} and {@link IsolatedLeaders} need to contact and judge other brokers. */
public record PeerContext(Transport transport, Handshakes handshakes, ClusterView view, ControllerEviction eviction) {
    /** Returns the other registered brokers, or none while this broker is not registered itself. */
    Map<Integer, BrokerRegistration> peers() {
        Map<Integer, BrokerRegistration> all = view.registrations();
        BrokerRegistration self = all.remove(handshakes.brokerId());
        return self != null && self.incarnation() == handshakes.incarnation() ? all : Map.of();
    }

    Replica self() {
        return new Replica(handshakes.brokerId(), handshakes.incarnation());
    }

    static boolean isRegistered(Replica process, Map<Integer, BrokerRegistration> peers) {
        BrokerRegistration peer = peers.get(process.broker());
        return peer != null && peer.incarnation() == process.incarnation();
    }

    static Replica processOf(BrokerRegistration broker) {
        return new Replica(broker.broker(), broker.incarnation());
    }
}
