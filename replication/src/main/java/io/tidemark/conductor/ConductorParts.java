package io.tidemark.conductor;

import io.tidemark.conductor.failure.FailureDetector;
import io.tidemark.conductor.session.BrokerSession;
import io.tidemark.conductor.session.ControlledShutdown;
import io.tidemark.coordination.Watch;
import io.tidemark.transport.Transport;

/** The parts that the conductor creates on its own thread when it starts. */
record ConductorParts(
        Transport transport,
        BrokerSession session,
        RoleDriver roles,
        MetadataApplier state,
        FailureDetector deaths,
        ControlRequests requests,
        ControlledShutdown departure,
        Watch brokersWatch) {}
