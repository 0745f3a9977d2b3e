package io.tidemark.conductor.cluster;

import io.tidemark.controller.OfflineReason;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The reasons of the partitions for which no leader can be elected. They are derived from the metadata, unless the
 * controller has found another in the replicas' logs. Owned by the conductor.
 */
final class OfflineReasons {
    /** A repair ends all registrations, so they do not show which brokers run. */
    private static final String REPAIR =
            "the brokers are repairing the metadata; 'tidemark cluster describe' says what they wait for";

    private final Map<PartitionId, String> findings = new HashMap<>();
    private Map<PartitionId, String> reasons = Map.of();
    private Map<Integer, BrokerRegistration> brokers = Map.of();
    private boolean isRepairing;

    /** Returns whether a reason may have changed. */
    boolean repairing(boolean value) {
        isRepairing = value;
        return !reasons.isEmpty();
    }

    String finding(PartitionId id) {
        return findings.getOrDefault(id, "");
    }

    /** Sets or, with an empty reason, removes a finding. Returns whether that is a change. */
    boolean finding(PartitionId id, String reason) {
        String before = reason.isEmpty() ? findings.remove(id) : findings.put(id, reason);
        return !reason.equals(Objects.requireNonNullElse(before, ""));
    }

    void clearFindings() {
        findings.clear();
    }

    /** Returns the current reasons, as the same object as before if none has changed. */
    Map<PartitionId, String> update(
            ClusterView view, Map<Integer, BrokerRegistration> registered, Collection<PartitionId> changed) {
        Set<PartitionId> candidates = new HashSet<>(registered.equals(brokers) ? changed : view.partitions());
        candidates.addAll(reasons.keySet());
        brokers = registered;
        Map<PartitionId, String> next = new HashMap<>();
        // Most partitions of an outage have the same reason.
        Map<String, String> shared = new HashMap<>();
        for (PartitionId id : candidates) {
            StoredPartition partition = view.partition(id);
            TopicState topic = view.topic(id.topicId());
            String derived = partition == null || topic == null
                    ? ""
                    : OfflineReason.of(partition.state(), topic.config(), registered);
            if (derived.isEmpty()) {
                findings.remove(id);
            } else if (isRepairing) {
                next.put(id, REPAIR);
            } else {
                next.put(id, shared.computeIfAbsent(findings.getOrDefault(id, derived), text -> text));
            }
        }
        if (!next.equals(reasons)) {
            reasons = Map.copyOf(next);
        }
        return reasons;
    }
}
