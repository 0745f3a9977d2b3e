package io.tidemark.conductor;

import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.session.Registration;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.ring.LaneProxy;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Starts and stops, in a safe order, everything that is valid for only one incarnation of the broker. */
record Incarnations(
        ConductorState state,
        Lanes lanes,
        Handshakes handshakes,
        RoleDriver roles,
        MetadataApplier metadata,
        IsrProposals proposals,
        ControllerDriver controller) {
    /** Applies the results of a rebuild, if there was one, before the broker registers. */
    CompletionStage<?> prepare(Set<String> divergedLogs) {
        CompletionStage<?> reloaded = metadata.reloadIfSuspended();
        return divergedLogs.isEmpty()
                ? reloaded
                : roles.forget(divergedLogs)
                        .thenCompose(released -> state.context().maintenance().quarantineDiverged(divergedLogs))
                        .runAfterBoth(reloaded, () -> {});
    }

    void begin(Registration registration, long nowNs) {
        Replica self = registration.self();
        state.log().registered(registration);
        handshakes.registered(self.incarnation(), registration.clusterId());
        state.view().cluster(registration.clusterId());
        // Clients that have waited for a repair must not see an empty cluster.
        state.view().publish();
        state.lease().begin(registration.session(), self.incarnation());
        proposals.registration(registration);
        roles.registered(self);
        lanes.broadcast(lane -> lane.registered(self, registration.clusterId()));
        lanes.sendBrokers(state.view());
        state.context().observer().registered(self.incarnation());
        metadata.read();
        controller.registered(registration, nowNs);
    }

    /** The metadata has moved. The lanes keep their roles, and everything that holds a version reads it again. */
    void continueInNewStore(Registration renewed, long nowNs) {
        state.lease().begin(renewed.session(), renewed.self().incarnation());
        proposals.renew(renewed);
        metadata.read();
        controller.storeChanged(renewed, nowNs);
    }

    /** The session has expired: metadata writes stop, but the lanes keep their roles. */
    void lapse(String reason) {
        state.log().lapsed(reason);
        reportFenced(reason);
        controller.lost(reason);
        proposals.registration(null);
    }

    /** The registration is lost, and another incarnation will follow. */
    void lose(String reason) {
        state.log().fenced(reason);
        reportFenced(reason);
        end(reason);
    }

    /** Stops everything that depends on the registration, starting with acknowledgements. */
    void end(String reason) {
        state.lease().end();
        controller.lost(reason);
        proposals.registration(null);
        metadata.close();
        roles.lost();
        lanes.broadcast(LaneProxy::fence);
    }

    private void reportFenced(String reason) {
        state.context().observer().fenced(state.lease().incarnation(), reason);
    }
}
