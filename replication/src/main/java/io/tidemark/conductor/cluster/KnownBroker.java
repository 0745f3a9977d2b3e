package io.tidemark.conductor.cluster;

import io.tidemark.coordination.Version;
import io.tidemark.metadata.image.BrokerRegistration;

/** A broker's registration and the version of its key. */
public record KnownBroker(BrokerRegistration registration, Version version) {}
