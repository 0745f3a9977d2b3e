package io.tidemark.conductor.session;

import io.tidemark.coordination.Session;
import io.tidemark.coordination.Version;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;

/**
 * The registration of one incarnation of this broker.
 *
 * @param version the version of the registration key
 * @param counterVersion the version of the incarnation counter, which is unique to this incarnation
 */
public record Registration(
        String clusterId, BrokerRegistration broker, Version version, Version counterVersion, Session session) {
    public Replica self() {
        return new Replica(broker.broker(), broker.incarnation());
    }
}
