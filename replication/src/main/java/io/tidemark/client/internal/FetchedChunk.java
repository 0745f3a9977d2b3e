package io.tidemark.client.internal;

import io.tidemark.client.TidemarkException;
import io.tidemark.log.LogSlice;
import java.util.UUID;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The result of one fetch: whole batches, or a failure to report. The batches are a copy on the heap or, from a broker
 * in this process, a leased slice of its segment.
 *
 * <p>Reading an unmapped segment would crash the JVM. The consumer's thread therefore reads only between {@link #pin}
 * and {@link #unpin}, and the buffer is emptied before the lease is closed.
 */
final class FetchedChunk {
    private static final byte[] EMPTY = {};

    private final AssignedPartition source;
    private final int generation;
    private final @Nullable UUID topicId;
    private final UnsafeBuffer buffer;
    private final int length;
    private final @Nullable TidemarkException failure;
    private final @Nullable LogSlice lease;
    private int readIndex;
    private int pins;
    private boolean released;
    private boolean idle;

    private FetchedChunk(
            AssignedPartition source,
            UnsafeBuffer buffer,
            int length,
            @Nullable TidemarkException failure,
            @Nullable LogSlice lease) {
        this.source = source;
        this.generation = source.fetchGeneration();
        this.topicId = source.fetchTopicId();
        this.buffer = buffer;
        this.length = length;
        this.failure = failure;
        this.lease = lease;
    }

    static FetchedChunk copied(AssignedPartition source, UnsafeBuffer copy, int length) {
        return new FetchedChunk(source, copy, length, null, null);
    }

    /** Takes over the lease of a slice. */
    static FetchedChunk leased(AssignedPartition source, LogSlice slice) {
        final LogSlice lease = new LogSlice();
        slice.transferTo(lease);
        final UnsafeBuffer view = new UnsafeBuffer(lease.buffer(), lease.index(), lease.length());
        return new FetchedChunk(source, view, lease.length(), null, lease);
    }

    static FetchedChunk failed(AssignedPartition source, TidemarkException failure) {
        return new FetchedChunk(source, new UnsafeBuffer(EMPTY), 0, failure, null);
    }

    AssignedPartition source() {
        return source;
    }

    @Nullable
    UUID topicId() {
        return topicId;
    }

    /** Whether a seek or a new assignment has made the chunk obsolete. Consumer thread only. */
    boolean isStale() {
        return generation != source.generation();
    }

    /** The index of the first batch that has not been delivered completely. Consumer thread only. */
    int readIndex() {
        return readIndex;
    }

    void skip(int batchBytes) {
        readIndex += batchBytes;
    }

    UnsafeBuffer buffer() {
        return buffer;
    }

    int length() {
        return length;
    }

    @Nullable
    TidemarkException failure() {
        return failure;
    }

    /** Whether the buffer came from {@link ChunkQueue#buffer}. */
    boolean isPooled() {
        return lease == null && failure == null;
    }

    /** Keeps the buffer readable until {@link #unpin}; false if the chunk was released. */
    synchronized boolean pin() {
        if (!released) {
            pins++;
        }
        return !released;
    }

    synchronized void unpin() {
        pins--;
        if (released) {
            release();
        }
    }

    /** Closes the lease, now or at the last {@link #unpin}. */
    synchronized void release() {
        released = true;
        if (pins == 0 && lease != null) {
            buffer.wrap(EMPTY);
            lease.close();
        }
    }

    /** Replaces the lease with a copy on the heap if the chunk was already waiting at the previous call. */
    synchronized void detachIfIdle() {
        if (idle && pins == 0 && lease != null && lease.isOpen()) {
            final byte[] copy = new byte[length];
            buffer.getBytes(0, copy);
            buffer.wrap(copy);
            lease.close();
        }
        idle = true;
    }
}
