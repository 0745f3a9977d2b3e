package io.tidemark.kafka.records;

import io.tidemark.partition.PartitionId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.NanoClock;

/**
 * Recognizes the oldest unacknowledged batch of an idempotent producer. After an error, Kafka clients send their
 * batches again from the oldest, so it is the one whose sequence number does not exceed that of the batch before.
 *
 * <p>A producer is tracked from a rejection to its next success. Listener thread only.
 */
final class ProducerRetries {
    static final int PRODUCERS_MAX = 1024;

    /** Longer than a client's backoff, or more producers than fit would displace each other before any retry. */
    static final long KEPT_NS = TimeUnit.SECONDS.toNanos(5);

    /** Forgets producers that moved to another leader, because every batch costs a lookup while any is tracked. */
    private static final long UNUSED_NS_MAX = TimeUnit.MINUTES.toNanos(2);

    private static final int HALF_RANGE = 1 << 30;

    private record Key(PartitionId partition, long producerId, short epoch) {}

    private record LastBatch(int sequence, long timeNs) {}

    private final Map<Key, LastBatch> producers = new LinkedHashMap<>(16, 0.75f, true);
    private final NanoClock clock;

    ProducerRetries(NanoClock clock) {
        this.clock = clock;
    }

    /** Notes a batch in order of arrival, and returns whether it is known to be the oldest. */
    boolean onBatch(PartitionId partition, long producerId, short epoch, int sequence) {
        if (producers.isEmpty() || producerId < 0) {
            return false;
        }
        LastBatch last =
                producers.replace(new Key(partition, producerId, epoch), new LastBatch(sequence, clock.nanoTime()));
        // Sequence numbers wrap around.
        return last != null && ((last.sequence() - sequence) & Integer.MAX_VALUE) < HALF_RANGE;
    }

    void onRejected(PartitionId partition, long producerId, short epoch, int sequence) {
        if (producerId >= 0) {
            long nowNs = clock.nanoTime();
            if (producers.size() >= PRODUCERS_MAX) {
                removeOldestBefore(nowNs - KEPT_NS);
            }
            if (producers.size() < PRODUCERS_MAX) {
                producers.putIfAbsent(new Key(partition, producerId, epoch), new LastBatch(sequence, nowNs));
            }
        }
    }

    void onStored(PartitionId partition, long producerId, short epoch) {
        if (!producers.isEmpty()) {
            producers.remove(new Key(partition, producerId, epoch));
            removeOldestBefore(clock.nanoTime() - UNUSED_NS_MAX);
        }
    }

    private void removeOldestBefore(long timeNs) {
        var oldest = producers.values().iterator();
        if (oldest.hasNext() && oldest.next().timeNs() - timeNs < 0) {
            oldest.remove();
        }
    }
}
