package io.tidemark.log.replica.shared;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TransactionMarker;
import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * The transactions that a scan of consecutive batches has met, for readers that skip aborted records. A <i>span</i> is
 * a range of offsets in which all transactional batches of one producer have the same outcome. Each span is true by
 * itself, so any may be left out. Spans are numbered from 0 in the order of their first offsets.
 *
 * <p>Not thread-safe, except that other threads may {@link #copy} a table to which nothing is added any more.
 */
public final class TransactionSpans {
    /** The number of no span. */
    public static final int NONE = -1;

    private static final int PRODUCER = 0;
    private static final int FROM = 1;
    private static final int END = 2;
    private static final int LONGS = 3;

    private static final int EARLIER = 0;
    private static final int LATER = 1;
    private static final int INTS = 2;

    private static final int CAPACITY_MIN = 4;
    private static final Outcome[] OUTCOMES = Outcome.values();

    /** How the transaction of a span ended. */
    public enum Outcome {
        /** The scan has not reached the marker. */
        OPEN,
        /** The span ends after a commit marker. */
        COMMITTED,
        /** The span ends after an abort marker. */
        ABORTED,
        /** The marker is missing, so the records count as aborted. */
        UNMARKED
    }

    private final int sizeMax;
    private long[] offsets = {};
    private byte[] outcomes = {};

    /** Links the spans of a producer. The newest has no later span, and links to the last one found instead. */
    private int[] links = {};

    /** A hash table of each producer's newest span, plus one. */
    private int[] slots = {};

    private int size;
    private int firstOpen;
    private long scannedTo;

    /** From here on, the scan has met no transaction that is aborted or has no span. */
    private long committedFrom;

    /** Creates an empty table that grows to at most {@code sizeMax} spans, and then ignores further transactions. */
    public TransactionSpans(int sizeMax) {
        this(sizeMax, CAPACITY_MIN);
    }

    private TransactionSpans(int sizeMax, int capacity) {
        this.sizeMax = sizeMax;
        resize(Math.max(CAPACITY_MIN, capacity));
    }

    /** Returns a table with the first {@code newSizeMax} of the selected spans, whose scan is at the same offset. */
    public TransactionSpans copy(int newSizeMax, IntPredicate isKept) {
        int count = 0;
        for (int span = 0; span < size && count < newSizeMax; span++) {
            count += isKept.test(span) ? 1 : 0;
        }
        final TransactionSpans copy = new TransactionSpans(newSizeMax, count);
        for (int span = 0; copy.size < count; span++) {
            if (isKept.test(span)) {
                copy.append(producerId(span), from(span), offsets[span * LONGS + END], outcome(span));
            }
        }
        copy.scannedTo = scannedTo;
        copy.committedFrom = copy.openCount() == openCount() ? committedFrom : Math.max(committedFrom, scannedTo);
        return copy;
    }

    /**
     * Returns a table for a scan that starts at an offset. It keeps the ended spans that contain the offset, so that a
     * long transaction is followed to its marker only once.
     */
    public TransactionSpans restartAt(int newSizeMax, long offset) {
        final TransactionSpans copy =
                copy(newSizeMax, span -> outcome(span) != Outcome.OPEN && from(span) <= offset && offset < end(span));
        copy.scannedTo = offset;
        copy.committedFrom = Math.max(offset, committedFrom);
        return copy;
    }

    private int openCount() {
        int count = 0;
        for (int span = firstOpen; span < size; span++) {
            count += outcome(span) == Outcome.OPEN ? 1 : 0;
        }
        return count;
    }

    /** Removes all spans, for a scan that starts at an offset. */
    public void clear(long offset) {
        // Backwards, so that the probes for the remaining producers still pass the same slots.
        for (int span = size - 1; span >= 0; span--) {
            if (links[span * INTS + EARLIER] == NONE) {
                slots[slotOf(producerId(span))] = 0;
            }
        }
        size = 0;
        firstOpen = 0;
        scannedTo = offset;
        committedFrom = offset;
    }

    /**
     * Adds the next batch of the scan. An abort marker without records gets a span of its own.
     *
     * @throws InvalidBatchException if the batch is corrupt and may be a marker, or is out of order
     */
    public void add(RecordBatch batch) {
        final long baseOffset = batch.baseOffset();
        final long nextOffset = batch.nextOffset();
        if (nextOffset <= scannedTo) {
            throw new InvalidBatchException("the offsets decrease: baseOffset=" + baseOffset);
        }
        if (batch.isTransactional() || batch.isControl()) {
            final TransactionMarker marker = TransactionMarker.of(batch);
            if (marker != null) {
                onMarker(marker, baseOffset, nextOffset);
            } else if (!batch.isControl() && batch.recordCount() > 0) {
                // Kafka's compaction can remove the marker of an empty batch.
                appendIfNew(batch.producerId(), baseOffset, Long.MAX_VALUE, Outcome.OPEN);
            }
        }
        scannedTo = nextOffset;
    }

    private void onMarker(TransactionMarker marker, long baseOffset, long nextOffset) {
        final int span = slots[slotOf(marker.producerId())] - 1;
        if (span == NONE || outcome(span) != Outcome.OPEN) {
            if (!marker.commits()) {
                doubtBelow(nextOffset);
                appendIfNew(marker.producerId(), baseOffset, nextOffset, Outcome.ABORTED);
            }
        } else if (from(span) < marker.firstOffset()) {
            // This is the marker of a later transaction.
            close(span, marker.firstOffset(), Outcome.UNMARKED);
            doubtBelow(nextOffset);
        } else {
            close(span, nextOffset, marker.commits() ? Outcome.COMMITTED : Outcome.ABORTED);
            doubtBelow(marker.commits() ? 0 : nextOffset);
        }
    }

    private void doubtBelow(long offset) {
        committedFrom = Math.max(committedFrom, offset);
    }

    /** Returns whether the scan has shown that every transaction in a range of offsets is committed. */
    public boolean isCommitted(long fromOffset, long nextOffset) {
        return fromOffset >= committedFrom && nextOffset <= endedBelow();
    }

    /** Ends the open spans that begin below an offset there, because their markers will never be written. */
    public void abandonBelow(long offset) {
        for (int span = firstOpen; span < size && from(span) < offset; span++) {
            if (outcome(span) == Outcome.OPEN) {
                close(span, offset, Outcome.UNMARKED);
                doubtBelow(Math.max(offset, scannedTo));
            }
        }
    }

    @SuppressWarnings("EnumOrdinal") // a byte is smaller than a reference, and needs no GC barrier
    private void close(int span, long end, Outcome outcome) {
        offsets[span * LONGS + END] = end;
        outcomes[span] = (byte) outcome.ordinal();
    }

    private void appendIfNew(long producerId, long from, long end, Outcome outcome) {
        final int newest = slots[slotOf(producerId)] - 1;
        if (newest != NONE && offsets[newest * LONGS + END] > from) {
            return;
        }
        if (size < sizeMax) {
            append(producerId, from, end, outcome);
        } else {
            doubtBelow(from + 1);
        }
    }

    private void append(long producerId, long from, long end, Outcome outcome) {
        if (size == outcomes.length) {
            resize((int) Math.min(sizeMax, 2L * size));
        }
        final int span = size++;
        offsets[span * LONGS + PRODUCER] = producerId;
        offsets[span * LONGS + FROM] = from;
        close(span, end, outcome);
        final int slot = slotOf(producerId);
        final int earlier = slots[slot] - 1;
        slots[slot] = span + 1;
        links[span * INTS + EARLIER] = earlier;
        links[span * INTS + LATER] = span;
        if (earlier != NONE) {
            links[span * INTS + LATER] = links[earlier * INTS + LATER];
            links[earlier * INTS + LATER] = span;
        }
    }

    private void resize(int capacity) {
        // Nothing changes unless all allocations succeed.
        final long[] newOffsets = Arrays.copyOf(offsets, capacity * LONGS);
        final byte[] newOutcomes = Arrays.copyOf(outcomes, capacity);
        final int[] newLinks = Arrays.copyOf(links, capacity * INTS);
        slots = new int[Integer.highestOneBit(3 * capacity)];
        offsets = newOffsets;
        outcomes = newOutcomes;
        links = newLinks;
        for (int span = 0; span < size; span++) {
            slots[slotOf(producerId(span))] = span + 1;
        }
    }

    /** Returns the producer's slot, or the free one that it would take. */
    private int slotOf(long producerId) {
        final int mask = slots.length - 1;
        int slot = (int) ((producerId * 0x9E3779B97F4A7C15L) >>> Long.numberOfLeadingZeros(mask));
        while (slots[slot] != 0 && producerId(slots[slot] - 1) != producerId) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    /** Returns the producer's span that contains an offset, or {@link #NONE}. Forward reads take constant time. */
    public int find(long producerId, long offset) {
        final int newest = slots[slotOf(producerId)] - 1;
        if (newest == NONE) {
            return NONE;
        }
        int span = links[newest * INTS + LATER];
        while (offset < from(span) && links[span * INTS + EARLIER] != NONE) {
            span = links[span * INTS + EARLIER];
        }
        while (span != newest && offset >= end(span)) {
            span = links[span * INTS + LATER];
        }
        links[newest * INTS + LATER] = span;
        return offset >= from(span) && offset < end(span) ? span : NONE;
    }

    /** Returns the offset at which the scan continues. */
    public long scannedTo() {
        return scannedTo;
    }

    /** Returns the first offset of the oldest open span, or {@link #scannedTo} if there is none. */
    public long endedBelow() {
        while (firstOpen < size && outcome(firstOpen) != Outcome.OPEN) {
            firstOpen++;
        }
        return firstOpen < size ? from(firstOpen) : scannedTo;
    }

    /** Returns the number of spans. */
    public int size() {
        return size;
    }

    /** Returns the producer of a span. */
    public long producerId(int span) {
        return offsets[span * LONGS + PRODUCER];
    }

    /** Returns the offset at which the scan first met the transaction. */
    public long from(int span) {
        return offsets[span * LONGS + FROM];
    }

    /** Returns the offset after a span. An open one ends at {@link #scannedTo}. */
    public long end(int span) {
        return outcome(span) == Outcome.OPEN ? scannedTo : offsets[span * LONGS + END];
    }

    /** Returns how the transaction of a span ended. */
    public Outcome outcome(int span) {
        return OUTCOMES[outcomes[span]];
    }
}
