package io.tidemark.conductor;

import io.tidemark.conductor.evidence.DeathWatch;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.Departure;
import io.tidemark.coordination.Watch;
import io.tidemark.transport.Transport;

/** The parts that the conductor creates on its own thread when it starts. */
record ConductorParts(
        Transport transport,
        BrokerSession session,
        RoleDriver roles,
        KnownState state,
        DeathWatch deaths,
        ControlRequests requests,
        Departure departure,
        Watch brokersWatch) {}
