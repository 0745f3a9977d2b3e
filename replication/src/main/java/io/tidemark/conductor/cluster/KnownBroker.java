package io.tidemark.conductor.cluster;

import io.tidemark.controller.BrokerRegistration;
import io.tidemark.coordination.Version;

/** A broker's registration and the version of its key. */
public record KnownBroker(BrokerRegistration registration, Version version) {}
