package io.tidemark.client.internal.consumer;

import io.tidemark.client.OffsetReset;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.consumer.PartitionFetch.Resolved;
import io.tidemark.log.TopicPartition;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The position of a consumer in an assigned partition. The consumer thread writes it. Other threads read only the
 * pause flag, the reported loss and the lag. The client thread keeps its side in {@link #fetch}.
 */
final class AssignedPartition {
    /** Placeholder for the log start offset until it is resolved. */
    static final long BEGINNING = -2;

    /** Placeholder for the high watermark until it is resolved. */
    static final long END = -1;

    /** Placeholder for the group's committed offset until it is resolved. */
    static final long COMMITTED = -3;

    /** There is no position until the application seeks. */
    static final long NO_POSITION = -4;

    private final String topic;
    private final int partition;
    private final long start;
    private volatile boolean paused;
    private volatile long reportedLossEnd = -1;
    private final AtomicLong publishedPosition = new AtomicLong(NO_POSITION);

    // Consumer thread only.
    private final SeenEpochs seen;
    private @Nullable Resolved applied;
    private int generation;
    private int lastGeneration;
    private long position;
    private long deliveredFrom;
    private long deliveredTo = -1;
    private int epoch = FetchedEpochs.NO_EPOCH;
    private @Nullable TidemarkException failure;

    final PartitionFetch fetch;

    AssignedPartition(String topic, int partition) {
        this(topic, partition, BEGINNING, false, new SeenEpochs());
    }

    /** {@code start} is the placeholder that applies if there is no group, or the group has no offset. */
    AssignedPartition(String topic, int partition, long start, boolean hasGroup, SeenEpochs seen) {
        this.topic = topic;
        this.partition = partition;
        this.start = start;
        this.seen = seen;
        this.position = hasGroup ? COMMITTED : start;
        this.fetch = new PartitionFetch(position);
    }

    /** Returns the placeholder at which a policy starts. */
    static long startOf(OffsetReset policy) {
        return switch (policy) {
            case DEFAULT, EARLIEST -> BEGINNING;
            case LATEST -> END;
            case NONE -> NO_POSITION;
        };
    }

    String topic() {
        return topic;
    }

    int partition() {
        return partition;
    }

    TopicPartition name() {
        return new TopicPartition(topic, partition);
    }

    long start() {
        return start;
    }

    SeenEpochs seen() {
        return seen;
    }

    /** Identifies the last seek. Data fetched for an earlier generation is discarded. */
    int generation() {
        return generation;
    }

    /** Returns the next offset to deliver; negative until resolved. */
    long position() {
        final Resolved known = fetch.resolved;
        if (known != null && known.generation() == generation && !known.equals(applied)) {
            applied = known;
            if (position < 0 || position == known.offset()) {
                advance(known.offset(), known.epoch());
                if (known.epoch() >= 0) {
                    seen.useTopic(known.topicId());
                    seen.add(known.epoch(), known.offset() - 1, known.offset());
                }
            }
        }
        return position;
    }

    /** Moves the position past delivered records. */
    void advance(long next, int lastEpoch) {
        position = next;
        epoch = lastEpoch;
    }

    /** Notes that records were delivered, from an offset up to the position. */
    void onDelivered(long fromOffset) {
        deliveredFrom = deliveredTo < 0 ? fromOffset : deliveredFrom;
        deliveredTo = position;
    }

    /** Returns the offset after the last delivered record that no seek has gone back over, or -1. */
    long deliveredTo() {
        return deliveredTo;
    }

    /** Returns the leader epoch of the record before the position, or -1. */
    int epoch() {
        return Math.max(FetchedEpochs.NO_EPOCH, epoch);
    }

    /** Makes the position visible to {@link #lag}. */
    void publishPosition() {
        publishedPosition.setRelease(position);
    }

    /** Returns the distance from the position to the high watermark, or -1 if either is unknown. Thread-safe. */
    long lag() {
        final long end = fetch.highWatermark.get();
        final long published = publishedPosition.get();
        final Resolved known = fetch.resolved;
        final long next = published < 0 && known != null ? known.offset() : published;
        return end < 0 || next < 0 ? -1 : Math.max(0, end - next);
    }

    boolean isPaused() {
        return paused;
    }

    void pause(boolean value) {
        paused = value;
    }

    /** Returns the failure that a poll has reported and no seek has resolved. */
    @Nullable
    TidemarkException failure() {
        return failure;
    }

    void failure(@Nullable TidemarkException value) {
        failure = value;
    }

    /** Seeks to an offset, {@link #BEGINNING} or {@link #END}, and returns the new generation. */
    int seek(long offset) {
        return seek(offset, newGeneration());
    }

    int seek(long offset, int newGeneration) {
        if (offset != END && offset < deliveredTo) {
            deliveredTo = offset > deliveredFrom ? offset : -1;
        }
        position = offset;
        failure = null;
        publishPosition();
        generation = newGeneration;
        return generation;
    }

    /** Returns a generation that no seek has used, not even one that failed. */
    int newGeneration() {
        return ++lastGeneration;
    }

    /** Returns the end of the lost range that was reported just before the last seek, or -1. Thread-safe. */
    long reportedLossEnd() {
        return reportedLossEnd;
    }

    void reportedLossEnd(long offset) {
        reportedLossEnd = offset;
    }
}
