package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Periodically returns leadership to preferred replicas.
 *
 * <p>A broker whose imbalance exceeds the threshold gets back the partitions for which it is in sync and which are not
 * being reassigned. The same incarnation must have been running at the previous check, which excludes a flapping
 * broker. Each check moves at most {@value #MOVES_MAX} partitions.
 *
 * <p>Source: Kafka's auto.leader.rebalance.enable; KAFKA-9866, KAFKA-4360; case CP-11.
 */
final class PreferredLeaderBalance {
    static final int MOVES_MAX = 256;

    private static final int PERCENT = 100;

    private final ControllerSettings settings;
    private final Set<Replica> seen = new HashSet<>();
    private final Set<Replica> unresponsive = new HashSet<>();
    private boolean hasChecked;
    private long nextCheckNs;

    PreferredLeaderBalance(ControllerSettings settings) {
        this.settings = settings;
    }

    /** Returns whether a check is due, and if so schedules the next one. */
    boolean isDue(long nowNs) {
        if (!settings.isBalancing() || (hasChecked && nextCheckNs - nowNs > 0)) {
            return false;
        }
        hasChecked = true;
        nextCheckNs = nowNs + settings.balanceIntervalNs();
        return true;
    }

    /** Replaces the processes that do not reply. They must be seen at a check again before they get leaderships. */
    void exclude(Set<Replica> suspected, Set<Replica> unreachable) {
        unresponsive.clear();
        unresponsive.addAll(suspected);
        unresponsive.addAll(unreachable);
        seen.removeAll(unresponsive);
    }

    /** Returns the states to write (R16). Each is valid independently of the others. */
    Map<PartitionId, PartitionState> plan(
            Map<PartitionId, PartitionState> states, Map<Integer, BrokerRegistration> liveBrokers) {
        Map<Integer, Integer> preferred = new LinkedHashMap<>();
        Map<Integer, List<PartitionId>> ledByOthers = new LinkedHashMap<>();
        states.forEach((id, state) -> {
            int broker = state.assignment().get(0);
            preferred.merge(broker, 1, Integer::sum);
            if (state.leader().broker() != broker) {
                ledByOthers.computeIfAbsent(broker, none -> new ArrayList<>()).add(id);
            }
        });
        Map<PartitionId, PartitionState> moves = new LinkedHashMap<>();
        ledByOthers.forEach((broker, ids) -> {
            boolean isImbalanced = (long) ids.size() * PERCENT
                    > (long) settings.imbalancePercent() * preferred.getOrDefault(broker, 0);
            if (isImbalanced && isStable(liveBrokers.get(broker))) {
                for (PartitionId id : ids) {
                    move(id, states, liveBrokers)
                            .filter(next -> moves.size() < MOVES_MAX)
                            .ifPresent(next -> moves.put(id, next));
                }
            }
        });
        remember(liveBrokers);
        return moves;
    }

    private static Optional<PartitionState> move(
            PartitionId id, Map<PartitionId, PartitionState> states, Map<Integer, BrokerRegistration> liveBrokers) {
        PartitionState state = states.get(id);
        // A process that has stepped down for the records that it has evicted would do so again.
        return state == null
                ? Optional.empty()
                : LeaderSelector.preferred(state, liveBrokers)
                        .filter(next -> !next.leader().equals(state.yieldedBy()));
    }

    private boolean isStable(@Nullable BrokerRegistration registration) {
        return registration != null && seen.contains(new Replica(registration.broker(), registration.incarnation()));
    }

    private void remember(Map<Integer, BrokerRegistration> liveBrokers) {
        seen.clear();
        for (BrokerRegistration registration : liveBrokers.values()) {
            if (registration.isRunning()) {
                seen.add(new Replica(registration.broker(), registration.incarnation()));
            }
        }
        seen.removeAll(unresponsive);
    }
}
