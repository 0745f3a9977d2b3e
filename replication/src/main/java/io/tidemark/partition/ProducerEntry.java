package io.tidemark.partition;

import org.jspecify.annotations.Nullable;

/** A producer's last batches in one partition, and its node in a list of {@link ProducerPool}. */
final class ProducerEntry {
    private static final int KEPT = ProducerTable.BATCHES_KEPT;
    private static final int SEQUENCE_AND_COUNT = 0;
    private static final int BASE_OFFSET = 1;
    private static final int TIMESTAMP = 2;
    private static final int FIELDS = 3;

    final ProducerTable table;
    final long producerId;
    short epoch;
    int hour;
    /** Whether the producer has written more than its very first batch. */
    boolean isEstablished;
    /** Whether older batches of this epoch were dropped. */
    boolean hasDropped;
    /** While there are no batches: the sequence that was rejected as a possible duplicate. */
    int rejectedSequence;

    @Nullable
    ProducerEntry previous;

    @Nullable
    ProducerEntry next;

    /** A ring buffer. */
    private final long[] batches = new long[KEPT * FIELDS];

    private byte head;
    private byte count;

    ProducerEntry(ProducerTable table, long producerId, short epoch, boolean isEstablished) {
        this.table = table;
        this.producerId = producerId;
        this.epoch = epoch;
        this.isEstablished = isEstablished;
    }

    int count() {
        return count;
    }

    /** The newest batch has the age 0. */
    int baseSequence(int age) {
        return (int) (get(age, SEQUENCE_AND_COUNT) >>> Integer.SIZE);
    }

    int recordCount(int age) {
        return (int) get(age, SEQUENCE_AND_COUNT);
    }

    long baseOffset(int age) {
        return get(age, BASE_OFFSET);
    }

    long nextOffset(int age) {
        return baseOffset(age) + Integer.toUnsignedLong(recordCount(age));
    }

    long timestamp(int age) {
        return get(age, TIMESTAMP);
    }

    private long get(int age, int field) {
        return batches[(head - age + KEPT) % KEPT * FIELDS + field];
    }

    void restart(short newEpoch) {
        epoch = newEpoch;
        count = 0;
        hasDropped = false;
    }

    void add(int baseSequence, long baseOffset, long nextOffset, long timestamp) {
        head = (byte) ((head + 1) % KEPT);
        int at = head * FIELDS;
        batches[at + SEQUENCE_AND_COUNT] =
                (long) baseSequence << Integer.SIZE | Integer.toUnsignedLong((int) (nextOffset - baseOffset));
        batches[at + BASE_OFFSET] = baseOffset;
        batches[at + TIMESTAMP] = timestamp;
        hasDropped |= count == KEPT;
        count = (byte) Math.min(count + 1, KEPT);
    }
}
