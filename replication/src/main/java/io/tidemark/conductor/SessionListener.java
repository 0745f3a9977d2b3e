package io.tidemark.conductor;

import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.Registration;
import io.tidemark.conductor.session.RegistrationProbe;
import io.tidemark.conductor.session.RollbackDetector;
import io.tidemark.image.BrokerRegistration;
import io.tidemark.transport.Transport;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Begins and ends incarnations as the broker's registration changes. */
record SessionListener(
        ControlPlane plane,
        Incarnations incarnations,
        RollbackDetector rollbacks,
        Transport transport,
        Handshakes handshakes,
        Consumer<String> onRejected)
        implements BrokerSession.Events {
    @Override
    public void registered(Registration registration) {
        rollbacks.changed();
        incarnations.begin(registration, plane.nowNs());
    }

    @Override
    public void lapsed(String reason) {
        incarnations.lapse(reason);
    }

    @Override
    public void lost(String reason) {
        incarnations.lose(reason);
    }

    @Override
    public void rejected(String reason) {
        onRejected.accept(reason);
    }

    @Override
    public CompletableFuture<Boolean> probe(BrokerRegistration other) {
        return RegistrationProbe.start(transport, handshakes, other);
    }

    @Override
    public void repairNeeded(String clusterId, Optional<String> evidence) {
        plane.repairNeeded(clusterId, evidence);
    }

    @Override
    public void storeEmpty(String problem, String clusterId, boolean isStarting) {
        String reason = problem + "; if the store was lost, " + plane.repair().advice("--cluster-id " + clusterId);
        if (isStarting) {
            onRejected.accept(reason);
        } else {
            plane.repair().report(reason);
        }
    }

    @Override
    public CompletionStage<Optional<String>> findLostState() {
        return rollbacks.findLostState();
    }

    @Override
    public CompletionStage<?> prepare(Set<String> divergedLogs) {
        return incarnations.prepare(divergedLogs);
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
