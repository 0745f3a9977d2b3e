package io.tidemark.jmh.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the longest gap, in which a partition has a record waiting and gets no new delivery. It is {@code moved-gap-ms}
 * if the owner changed in that time. Otherwise it is {@code gap-ms}, without the time that the owner spent in slow
 * handlers. An instance runs one handler at a time. Thread-safe.
 */
final class DeliveryGaps {
    private final List<Partition> partitions;
    private final List<SlowHandler> slowHandlers = new ArrayList<>();
    private long keptGapNs;
    private long movedGapNs;
    private int moves;
    private int repeats;
    private @Nullable String skipped;

    private record Sent(long timeNs, boolean isSlow) {}

    private record SlowHandler(int instance, long startNs, long endNs) {}

    private static final class Partition {
        private final List<Sent> sent = new ArrayList<>();
        private int delivered;
        private int owner = -1;
        private long deliveredNs = Long.MIN_VALUE;
        private long movedNs = Long.MIN_VALUE;
    }

    DeliveryGaps(int count) {
        partitions = Stream.generate(Partition::new).limit(count).toList();
    }

    synchronized void onSend(int partition, boolean isSlow, long nowNs) {
        partitions.get(partition).sent.add(new Sent(nowNs, isSlow));
    }

    synchronized void onOwner(int instance, int partition, long nowNs) {
        Partition state = partitions.get(partition);
        if (state.owner >= 0 && state.owner != instance) {
            state.movedNs = nowNs;
            moves++;
        }
        state.owner = instance;
    }

    /** Returns whether the record is slow. The index counts the sends to its partition. */
    synchronized boolean onDelivery(int instance, int partition, int index, long nowNs) {
        onOwner(instance, partition, nowNs);
        Partition state = partitions.get(partition);
        Sent sent = state.sent.get(index);
        if (index < state.delivered) {
            repeats++;
            return sent.isSlow();
        }
        if (index > state.delivered) {
            skipped = "partition=" + partition + ", expected=" + state.delivered + ", delivered=" + index;
        }
        long startNs = Math.max(sent.timeNs(), state.deliveredNs);
        if (state.movedNs > startNs) {
            movedGapNs = Math.max(movedGapNs, nowNs - startNs);
        } else {
            long busyNs = slowHandlers.stream()
                    .filter(slow -> slow.instance() == instance && slow.endNs() > startNs)
                    .mapToLong(slow -> slow.endNs() - Math.max(startNs, slow.startNs()))
                    .sum();
            keptGapNs = Math.max(keptGapNs, nowNs - startNs - busyNs);
        }
        state.delivered = index + 1;
        state.deliveredNs = nowNs;
        return sent.isSlow();
    }

    synchronized void onSlowHandler(int instance, long startNs, long endNs) {
        slowHandlers.add(new SlowHandler(instance, startNs, endNs));
    }

    synchronized boolean isAllDelivered() {
        return partitions.stream().allMatch(state -> state.delivered == state.sent.size());
    }

    synchronized boolean hadSlowHandler(long timeNs) {
        return slowHandlers.stream().anyMatch(slow -> slow.startNs() <= timeNs && timeNs < slow.endNs());
    }

    synchronized Map<String, Double> metrics() {
        if (skipped != null) {
            throw new IllegalStateException("the listeners skipped a record: " + skipped);
        }
        return Map.of(
                "gap-ms",
                keptGapNs / 1e6,
                "moved-gap-ms",
                movedGapNs / 1e6,
                "moves",
                (double) moves,
                "repeats",
                (double) repeats);
    }
}
