package io.tidemark.sim;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Tells a slow cluster from a stalled one. The cluster makes progress when it commits records, or when a replica copies
 * committed records beyond the highest offset that it has reached during this wait. A replica that truncates its log
 * and copies the same records again makes no progress, and neither does a leader that appends without committing. A
 * consumer that reads further than before also counts. So does a copy of the uncommitted records that existed when the
 * wait began, because a follower needs those of a new leader to join the ISR (R5).
 */
final class Progress {
    private final SimCluster cluster;
    private final Map<Mirror, Long> highestCopied = new HashMap<>();
    private final Map<PartitionModel, Long> highestCommitted = new HashMap<>();
    private final Map<SimClient, Long> highestRead = new HashMap<>();
    private final Map<Integer, Long> firstEnds = new HashMap<>();
    private boolean hasAdvanced;

    Progress(SimCluster cluster) {
        this.cluster = cluster;
        for (SimBroker broker : cluster.brokers()) {
            for (Mirror mirror : cluster.oracle().mirrors(broker.id)) {
                firstEnds.merge(mirror.partition, mirror.end(), Math::max);
            }
        }
    }

    /** Runs until the condition holds. Returns false after a whole period without progress. */
    boolean await(long periodNs, BooleanSupplier condition) {
        observe();
        do {
            hasAdvanced = false;
            boolean holds = cluster.await(periodNs, () -> {
                observe();
                return condition.getAsBoolean();
            });
            if (holds) {
                return true;
            }
        } while (hasAdvanced);
        return false;
    }

    private void observe() {
        Map<Integer, PartitionModel> models = cluster.oracle().models();
        models.values().forEach(model -> raise(highestCommitted, model, model.committedEnd()));
        for (SimClient client : cluster.allClients()) {
            if (client.isWorking()) {
                raise(
                        highestRead,
                        client,
                        models.keySet().stream().mapToLong(client::positionOf).sum());
            }
        }
        for (SimBroker broker : cluster.brokers()) {
            for (Mirror mirror : cluster.oracle().mirrors(broker.id)) {
                PartitionModel model = models.get(mirror.partition);
                if (model != null) {
                    long needed = Math.max(model.committedEnd(), firstEnds.getOrDefault(mirror.partition, 0L));
                    raise(highestCopied, mirror, Math.min(mirror.end(), needed));
                }
            }
        }
    }

    private <K> void raise(Map<K, Long> highest, K key, long offset) {
        if (offset > highest.getOrDefault(key, 0L)) {
            highest.put(key, offset);
            hasAdvanced = true;
        }
    }
}
