package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.support.RecordSizes;
import io.tidemark.client.internal.support.SafeDeque;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A position in a partition that is ordered by key, and the polled records that wait after it. Each record before it is
 * finished or belongs to an {@link OpenKey}. Dispatcher's thread only.
 */
final class Cursor {
    private static final long UNKNOWN = -1;

    private final ArrayDeque<ConsumedRecord> waiting = new SafeDeque<>();
    private long bytes;
    private long offset = UNKNOWN;

    /** The leader epoch of the record before the offset, or -1. */
    private int epoch = -1;

    /** Returns false until a record or a position has arrived. */
    boolean isKnown() {
        return offset != UNKNOWN;
    }

    long offset() {
        return offset;
    }

    int epoch() {
        return epoch;
    }

    /** Returns the position to commit. It has passed any markers before the first waiting record. */
    OffsetAndMetadata position() {
        final OffsetAndMetadata passed = new OffsetAndMetadata(offset, epoch, "");
        return waiting.isEmpty() ? passed : Positions.at(waiting.getFirst(), passed);
    }

    /** Returns the offset after everything that was polled. */
    long endOffset() {
        return waiting.isEmpty() ? offset : waiting.getLast().offset() + 1;
    }

    /** Returns the position at which the consumer finds new records. */
    OffsetAndMetadata end() {
        return new OffsetAndMetadata(
                endOffset(), waiting.isEmpty() ? epoch : waiting.getLast().leaderEpoch(), "");
    }

    int size() {
        return waiting.size();
    }

    long bytes() {
        return bytes;
    }

    @Nullable
    ConsumedRecord peek() {
        return waiting.peekFirst();
    }

    /** Returns the memory that the record needs. */
    long add(ConsumedRecord record) {
        waiting.addLast(record);
        final long size = RecordSizes.of(record);
        bytes += size;
        return size;
    }

    /** Moves past the first waiting record, and returns it. */
    ConsumedRecord pass() {
        final ConsumedRecord record = waiting.removeFirst();
        bytes -= RecordSizes.of(record);
        offset = record.offset() + 1;
        epoch = record.leaderEpoch();
        return record;
    }

    /** Frees the waiting records from an offset on. */
    void dropFrom(long from) {
        while (!waiting.isEmpty() && waiting.getLast().offset() >= from) {
            bytes -= RecordSizes.of(waiting.removeLast());
        }
    }

    /** Frees all waiting records. */
    void moveTo(OffsetAndMetadata position) {
        clear();
        offset = position.offset();
        epoch = position.leaderEpoch();
    }

    void clear() {
        waiting.clear();
        bytes = 0;
        offset = UNKNOWN;
        epoch = -1;
    }
}
