package io.tidemark.pipeline.state;

import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.wire.ErrorCode;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A partition's produce requests that wait for the high watermark, ordered by end offset. A ring buffer in arrays.
 * Owned by the completion stage.
 */
public final class PendingReplies {
    private static final int CAPACITY_MIN = 16;

    private @Nullable InboundConnection[] sources = new @Nullable InboundConnection[0];
    private ErrorCode[] outcomes = new ErrorCode[0];
    private long[] correlationIds = new long[0];
    private long[] baseOffsets = new long[0];
    private long[] nextOffsets = new long[0];
    private long[] deadlinesNs = new long[0];
    private long[] receivedTimesNs = new long[0];
    private long[] appendTimesMs = new long[0];
    private int head;
    private int size;
    private boolean isListed;
    private boolean isDue;

    /** Returns whether the stage lists the partition among those with waiting requests. */
    public boolean isListed() {
        return isListed;
    }

    public void markListed() {
        isListed = true;
    }

    public void markUnlisted() {
        isListed = false;
    }

    /** Returns whether the stage has yet to look at a higher high watermark. */
    public boolean isDue() {
        return isDue;
    }

    public void markDue() {
        isDue = true;
    }

    public void markChecked() {
        isDue = false;
    }

    public int size() {
        return size;
    }

    /**
     * Inserts in order. Only a retry of a pending batch is inserted before the tail.
     *
     * @return the slots by which a full queue grew
     */
    public int add(
            InboundConnection source, long correlationId, long receivedNs, long deadlineNs, Acknowledgement reply) {
        int grownSlots = 0;
        if (size == sources.length) {
            grownSlots = size;
            grow();
        }
        int index = size;
        while (index > 0 && nextOffsets[slot(index - 1)] > reply.nextOffset()) {
            copy(slot(index - 1), slot(index));
            index--;
        }
        int slot = slot(index);
        sources[slot] = source;
        correlationIds[slot] = correlationId;
        outcomes[slot] = reply.outcome();
        baseOffsets[slot] = reply.baseOffset();
        nextOffsets[slot] = reply.nextOffset();
        deadlinesNs[slot] = deadlineNs;
        receivedTimesNs[slot] = receivedNs;
        appendTimesMs[slot] = reply.appendTimeMs();
        size++;
        return grownSlots;
    }

    /** Frees the slots that {@link #add} has reported, and returns their number. */
    public int shrinkIfEmpty() {
        int grownSlots = sources.length - CAPACITY_MIN;
        if (size > 0 || grownSlots <= 0) {
            return 0;
        }
        head = 0;
        sources = Arrays.copyOf(sources, CAPACITY_MIN);
        resizeValues(CAPACITY_MIN);
        return grownSlots;
    }

    /** The queue must not be empty. */
    public long firstNextOffset() {
        return nextOffsets[head];
    }

    public InboundConnection source(int index) {
        InboundConnection source = sources[slot(index)];
        if (source == null) {
            throw new IndexOutOfBoundsException("index=" + index + ", size=" + size);
        }
        return source;
    }

    public long correlationId(int index) {
        return correlationIds[slot(index)];
    }

    public ErrorCode outcome(int index) {
        return outcomes[slot(index)];
    }

    public long baseOffset(int index) {
        return baseOffsets[slot(index)];
    }

    public long nextOffset(int index) {
        return nextOffsets[slot(index)];
    }

    public long deadlineNs(int index) {
        return deadlinesNs[slot(index)];
    }

    public long receivedNs(int index) {
        return receivedTimesNs[slot(index)];
    }

    public long appendTimeMs(int index) {
        return appendTimesMs[slot(index)];
    }

    public void removeFirst() {
        sources[head] = null;
        head = slot(1);
        size--;
    }

    public void remove(int index) {
        for (int i = index; i < size - 1; i++) {
            copy(slot(i + 1), slot(i));
        }
        sources[slot(size - 1)] = null;
        size--;
    }

    private int slot(int index) {
        return (head + index) & (sources.length - 1);
    }

    private void copy(int from, int to) {
        sources[to] = sources[from];
        correlationIds[to] = correlationIds[from];
        outcomes[to] = outcomes[from];
        baseOffsets[to] = baseOffsets[from];
        nextOffsets[to] = nextOffsets[from];
        deadlinesNs[to] = deadlinesNs[from];
        receivedTimesNs[to] = receivedTimesNs[from];
        appendTimesMs[to] = appendTimesMs[from];
    }

    private void grow() {
        int oldCapacity = sources.length;
        int capacity = Math.max(CAPACITY_MIN, oldCapacity * 2);
        // The sources define the capacity, so a failed allocation leaves the queue usable.
        resizeValues(capacity);
        sources = Arrays.copyOf(sources, capacity);
        // The ring was full: move the wrapped entries behind the end of the old arrays.
        for (int i = 0; i < head; i++) {
            copy(i, oldCapacity + i);
            sources[i] = null;
        }
    }

    private void resizeValues(int capacity) {
        correlationIds = Arrays.copyOf(correlationIds, capacity);
        outcomes = Arrays.copyOf(outcomes, capacity);
        baseOffsets = Arrays.copyOf(baseOffsets, capacity);
        nextOffsets = Arrays.copyOf(nextOffsets, capacity);
        deadlinesNs = Arrays.copyOf(deadlinesNs, capacity);
        receivedTimesNs = Arrays.copyOf(receivedTimesNs, capacity);
        appendTimesMs = Arrays.copyOf(appendTimesMs, capacity);
    }
}
