package io.tidemark.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.agrona.MutableDirectBuffer;

/** Holds the last five batches of each idempotent producer, like a broker. */
final class ProducerTable implements ProducerBatches {
    private static final int BATCHES_MAX = 5;

    private record Batch(
            long producerId, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp) {}

    /** The scheduled snapshots, by offset. */
    final Map<Long, List<String>> left = new TreeMap<>();

    private final Map<Long, List<Batch>> batches = new TreeMap<>();

    @Override
    public void onBatch(
            long producerId, short epoch, int baseSequence, long baseOffset, long nextOffset, long timestamp) {
        final List<Batch> known = batches.computeIfAbsent(producerId, key -> new ArrayList<>());
        known.add(new Batch(producerId, epoch, baseSequence, baseOffset, nextOffset, timestamp));
        if (known.size() > BATCHES_MAX) {
            known.remove(0);
        }
    }

    /** Appends like a broker, scheduling a snapshot at each roll. */
    void append(Log log, MutableDirectBuffer batch, int leaderEpoch) {
        final long base = log.replica().append(batch, 0, batch.capacity(), leaderEpoch);
        if (log.replica().producers().isWantedAt(base)) {
            leave(log, base);
        }
        log.forEachBatch(base, Long.MAX_VALUE, appended -> {
            if (appended.producerId() >= 0 && !appended.isControl()) {
                onBatch(
                        appended.producerId(),
                        appended.producerEpoch(),
                        appended.baseSequence(),
                        appended.baseOffset(),
                        appended.nextOffset(),
                        appended.maxTimestamp());
            }
        });
    }

    /** Schedules a snapshot that covers all batches before the offset. */
    void leave(Log log, long offset) {
        log.replica()
                .producers()
                .scheduleSnapshot(
                        offset,
                        into -> batches.values()
                                .forEach(known -> known.forEach(batch -> into.onBatch(
                                        batch.producerId(),
                                        batch.epoch(),
                                        batch.baseSequence(),
                                        batch.baseOffset(),
                                        batch.nextOffset(),
                                        batch.timestamp()))));
        left.put(offset, lines());
    }

    /** A line for each batch. */
    List<String> lines() {
        return batches.values().stream()
                .flatMap(List::stream)
                .map(batch -> "producer=" + batch.producerId() + "/" + batch.epoch() + " sequence="
                        + batch.baseSequence() + " offsets=" + batch.baseOffset() + ".." + (batch.nextOffset() - 1)
                        + " time=" + batch.timestamp())
                .toList();
    }
}
