package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tracks processes that are still registered but reported dead. A witness is a broker that lost its connection to the
 * process and then found the port closed or in use by another process.
 *
 * <p>One witness could be seeing its own network failure, so two are required: the controller is one, and at least one
 * is in the partition's stored ISR. Reports apply to one incarnation, so they move a leadership at most once.
 *
 * <p>A process that is suspected of being silent (R13a) counts as dead, but only while the suspicion lasts.
 *
 * <p>Not thread-safe. Holds at most one entry per broker.
 */
final class DeadProcesses {
    static final int WITNESSES_MIN = 2;

    private final Map<Integer, Death> deaths = new HashMap<>();
    private Set<Replica> suspected = Set.of();

    private record Death(long incarnation, Set<Replica> witnesses) {}

    /** Adds witnesses and returns whether any of them is new. */
    boolean add(Replica process, Collection<Replica> witnesses) {
        Death known = deaths.get(process.broker());
        if (known != null && known.incarnation > process.incarnation()) {
            return false;
        }
        Set<Replica> all = new HashSet<>();
        if (known != null && known.incarnation == process.incarnation()) {
            all.addAll(known.witnesses);
        }
        int before = all.size();
        all.addAll(witnesses);
        all.removeIf(witness -> witness.broker() == process.broker());
        deaths.put(process.broker(), new Death(process.incarnation(), all));
        return all.size() > before;
    }

    /** Replaces the suspected processes, and returns whether they have changed. */
    boolean replaceSuspected(Set<Replica> processes) {
        boolean isChanged = !suspected.equals(processes);
        suspected = Set.copyOf(processes);
        return isChanged;
    }

    boolean isSuspected(Replica process) {
        return suspected.contains(process);
    }

    /** Discards reports about a process that has rejoined the ISR, which proves them false. */
    void onStateChanged(PartitionState before, PartitionState next) {
        if (deaths.isEmpty() || next.isr().size() <= before.isr().size()) {
            return;
        }
        for (Replica member : next.isr()) {
            Death death = deaths.get(member.broker());
            if (death != null
                    && death.incarnation == member.incarnation()
                    && !before.isr().contains(member)) {
                deaths.remove(member.broker());
            }
        }
    }

    /** Returns whether the partition's leader has two witnesses, one of them in the stored ISR (R13). */
    boolean isProven(PartitionState state) {
        Replica leader = state.leader();
        Death death = deaths.get(leader.broker());
        return death != null
                && death.incarnation == leader.incarnation()
                && death.witnesses.size() >= WITNESSES_MIN
                && state.isr().stream().anyMatch(death.witnesses::contains);
    }

    /** Returns a copy of the map without the confirmed dead and the suspected brokers. */
    Map<Integer, BrokerRegistration> without(Map<Integer, BrokerRegistration> brokers) {
        Map<Integer, BrokerRegistration> liveBrokers = new TreeMap<>(brokers);
        liveBrokers.values().removeIf(broker -> {
            Death death = deaths.get(broker.broker());
            return death != null
                    && death.incarnation >= broker.incarnation()
                    && death.witnesses.size() >= WITNESSES_MIN;
        });
        liveBrokers.values().removeIf(broker -> isSuspected(new Replica(broker.broker(), broker.incarnation())));
        return liveBrokers;
    }
}
