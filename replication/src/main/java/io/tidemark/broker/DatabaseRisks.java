package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.coordination.internal.SharedDatabase;
import java.util.Optional;

/** What a broker must know if its current coordination store is the application's database. Thread-safe. */
record DatabaseRisks(BrokerAgents agents) {
    boolean waitsForPool() {
        return agents.coordinationStore().client() instanceof SharedDatabase database && database.waitsForPool();
    }

    /** With min ISR 1, only the store keeps two replicas from leading at once, and a split can leave two stores. */
    Optional<String> warning(BrokerConfig config) {
        boolean writesAlone = config.minIsr() == 1
                || agents.conductor().image().topics().stream().anyMatch(topic -> topic.minIsr() == 1);
        if (writesAlone
                && agents.coordinationStore().client() instanceof SharedDatabase database
                && database.hasAsynchronousStandby()) {
            return Optional.of("min ISR is 1, and PostgreSQL has an asynchronous standby: brokerId=" + config.brokerId()
                    + "; if it is promoted during a network split, both sides can acknowledge different records at one"
                    + " offset; set synchronous_standby_names, or use min.isr=2 for every replicated topic");
        }
        return Optional.empty();
    }
}
