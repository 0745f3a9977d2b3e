package io.tidemark.conductor;

import io.tidemark.conductor.session.MoveParticipant;
import io.tidemark.conductor.session.Registration;
import io.tidemark.conductor.session.RollbackDetector;

/** Continues the incarnation after a live move of the metadata. */
record MoveListener(ControlPlane plane, Incarnations incarnations, RollbackDetector rollbacks)
        implements MoveParticipant.Events {
    @Override
    public void switched(Registration renewed) {
        // The source's checkpoint is then too low, so a restored source is rejected (R17).
        rollbacks.changed();
        incarnations.continueInNewStore(renewed, plane.nowNs());
    }

    @Override
    public void unfrozen() {
        incarnations.controller().superseded("a move of the metadata was aborted");
    }

    @Override
    public void attemptFailed(Throwable cause) {
        plane.attemptFailed(cause);
    }
}
