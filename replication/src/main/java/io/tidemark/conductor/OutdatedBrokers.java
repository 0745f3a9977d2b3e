package io.tidemark.conductor;

import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.failure.ControllerEviction;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Makes a broker harmless that is too old to run beside this one, and has registered after it (R12b). Such a broker
 * counts as down, so it is not elected, gets no replica and is not followed. It can still win the controller's
 * election, so its key is deleted. Owned by the conductor.
 */
final class OutdatedBrokers {
    private final ConductorEventLogger log;
    private List<Replica> processes = List.of();
    private List<Replica> logged = List.of();
    private int next;

    OutdatedBrokers(ConductorEventLogger log) {
        this.log = log;
    }

    /** Remembers the outdated brokers among the registered ones, and returns the others. */
    Map<Integer, KnownBroker> exclude(Map<Integer, KnownBroker> registered) {
        Map<Integer, KnownBroker> others = new TreeMap<>();
        processes = new ArrayList<>();
        registered.forEach((id, known) -> {
            BrokerRegistration broker = known.registration();
            if (broker.isOutdated()) {
                processes.add(new Replica(id, broker.incarnation()));
            } else {
                others.put(id, known);
            }
        });
        return others;
    }

    boolean contains(Replica process) {
        return processes.contains(process);
    }

    /**
     * Checks one outdated broker after the other for the controller's key. Only a registered broker may call this: one
     * that waits beside a cluster of release 0.8 would otherwise leave that cluster without a controller.
     */
    void tick(ControllerEviction eviction, long nowNs) {
        if (processes.isEmpty()) {
            return;
        }
        if (!processes.equals(logged)) {
            logged = processes;
            log.outdatedBrokers(processes.stream().map(Replica::broker).toList());
        }
        next %= processes.size();
        next += eviction.evict(processes.get(next), Set.of(), nowNs);
    }
}
