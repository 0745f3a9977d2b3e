package io.tidemark.client.internal.consumer;

import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogSlice;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.memory.Buffers;
import io.tidemark.transport.Frame;
import io.tidemark.transport.ReceivedBatches;
import io.tidemark.wire.AbortedRanges;
import java.util.BitSet;
import java.util.UUID;
import java.util.function.Consumer;
import org.agrona.MutableDirectBuffer;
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
    private static final int BATCH_BYTES_MIN = 32;

    private final AssignedPartition source;
    private final int generation;
    private final @Nullable UUID topicId;
    private final MutableDirectBuffer buffer;
    private final int length;
    private final @Nullable TidemarkException failure;
    private final @Nullable LogSlice lease;
    private final PrefetchShare share;

    /** The aborted batches, by their index in the buffer divided by {@link #BATCH_BYTES_MIN}. */
    private final BitSet aborted = new BitSet(0);

    private long fetchedAtNs;
    private int readIndex;
    private int usableBytes;
    private long readOffset;
    private long endOffset;
    /** The offsets between the unread batches that are in none of them. */
    private long skippedOffsets;

    private int pins;
    private boolean counted;
    private boolean inUse;
    private boolean countedAsEvicted;
    private boolean released;
    private boolean idle;
    private volatile boolean evicted;

    private FetchedChunk(
            AssignedPartition source,
            PrefetchShare share,
            MutableDirectBuffer buffer,
            int length,
            @Nullable TidemarkException failure,
            @Nullable LogSlice lease) {
        this.source = source;
        this.share = share;
        this.generation = source.fetch.generation();
        this.topicId = source.fetch.topicId();
        this.buffer = buffer;
        this.length = length;
        this.failure = failure;
        this.lease = lease;
    }

    /** Copies the batches of a reply or takes over their lease, and counts them in the share until the release. */
    static FetchedChunk of(AssignedPartition source, PrefetchShare share, Frame reply, long nowNs) {
        final LogSlice slice = reply.lease();
        final FetchedChunk chunk;
        if (slice == null) {
            final int length = reply.payloadLength();
            final PrefetchBudget budget = share.budget();
            final byte[] copy = budget.buffers().take(length, budget.usedBytes().get());
            reply.buffer().getBytes(reply.payloadIndex(), copy, 0, length);
            chunk = new FetchedChunk(source, share, Buffers.wrap(copy), length, null, null);
        } else {
            final LogSlice lease = new LogSlice();
            final MutableDirectBuffer view = Buffers.wrap(slice.buffer(), slice.index(), slice.length());
            chunk = new FetchedChunk(source, share, view, slice.length(), null, lease);
            slice.transferTo(lease);
        }
        chunk.fetchedAtNs = nowNs;
        chunk.counted = true;
        share.add(chunk.cost());
        return chunk;
    }

    static FetchedChunk failed(AssignedPartition source, PrefetchShare share, TidemarkException failure) {
        return new FetchedChunk(source, share, Buffers.wrap(EMPTY), 0, failure, null);
    }

    /** A lease counts like a copy, because it may become one. */
    long cost() {
        return PrefetchShare.costOf(length);
    }

    long fetchedAtNs() {
        return fetchedAtNs;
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

    /**
     * Marks the batches that can be delivered, and returns the offset after them. They end before a range of lost
     * records, which is reported when it is next. Client thread only, before the chunk is queued.
     *
     * @throws InvalidBatchException if the reply is invalid and nothing of it can be delivered
     */
    long select(RecordBatch batch, long highWatermark, AbortedRanges ranges, Consumer<RecordsLostException> onLost) {
        final long from = source.fetch.offset();
        final long end = highWatermark < 0 ? ReceivedBatches.UNBOUNDED : highWatermark;
        final int limit = source.fetch.batches.usableBytes(batch, buffer, 0, length, from, end);
        final AbortedBatches abortedBatches = ranges.size() == 0 ? null : new AbortedBatches(ranges);
        endOffset = from;
        while (usableBytes < limit) {
            batch.wrap(buffer, usableBytes, limit - usableBytes);
            final long first = Math.max(from, batch.baseOffset());
            if (batch.isLost() && batch.nextOffset() != source.reportedLossEnd()) {
                if (usableBytes == 0) {
                    batch.ensureValid();
                    onLost.accept(RecordsLostException.salvaged(
                            source.topic(), source.partition(), first, batch.nextOffset()));
                }
                break;
            }
            if (usableBytes == 0) {
                readOffset = batch.baseOffset();
            } else {
                skippedOffsets += batch.baseOffset() - endOffset;
            }
            endOffset = batch.nextOffset();
            source.fetch.epochs.add(batch.leaderEpoch(), first);
            if (abortedBatches != null && abortedBatches.contains(batch)) {
                aborted.set(usableBytes / BATCH_BYTES_MIN);
            }
            usableBytes += batch.sizeInBytes();
        }
        return endOffset;
    }

    /** Whether the reply lists the next batch as aborted, as it does only for a consumer of committed records. */
    boolean isAborted() {
        return aborted.get(readIndex / BATCH_BYTES_MIN);
    }

    boolean hasNextBatch() {
        return readIndex < usableBytes;
    }

    /** Rejects the next batch if its base offset has changed since the fetch, as it can in a leased segment. */
    void requireUnmoved(RecordBatch batch) {
        final long gap = batch.baseOffset() - readOffset;
        if (gap < 0 || gap > skippedOffsets || batch.nextOffset() > endOffset) {
            throw new InvalidBatchException("batch has a wrong base offset: baseOffset=" + batch.baseOffset()
                    + ", expectedOffset=" + readOffset);
        }
    }

    void skip(RecordBatch batch) {
        readIndex += batch.sizeInBytes();
        skippedOffsets -= batch.baseOffset() - readOffset;
        readOffset = batch.nextOffset();
    }

    MutableDirectBuffer buffer() {
        return buffer;
    }

    int length() {
        return length;
    }

    @Nullable
    TidemarkException failure() {
        return failure;
    }

    /** Whether the buffer came from {@link ChunkBuffers}. */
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

    /** Marks the chunk as being delivered until {@link #endUse}; false if it was released. */
    synchronized boolean beginUse() {
        inUse = !released;
        return inUse;
    }

    synchronized void endUse() {
        inUse = false;
        if (countedAsEvicted) {
            countedAsEvicted = false;
            share.budget().evictedInUseBytes().addAndGet(-cost());
        }
    }

    synchronized boolean holdsMemory() {
        return counted;
    }

    /** Releases the chunk although it was not consumed. Returns false if it was released before. */
    synchronized boolean evict() {
        if (released) {
            return false;
        }
        evicted = true;
        if (inUse) {
            countedAsEvicted = true;
            share.budget().evictedInUseBytes().addAndGet(cost());
        }
        release();
        return true;
    }

    boolean isEvicted() {
        return evicted;
    }

    /** Frees the batches, now or at the last {@link #unpin}. */
    synchronized void release() {
        released = true;
        if (counted) {
            counted = false;
            share.add(-cost());
        }
        if (pins == 0 && buffer.capacity() > 0) {
            final byte[] array = buffer.byteArray();
            buffer.wrap(EMPTY);
            if (lease != null) {
                lease.close();
            } else {
                share.budget().buffers().recycle(array);
            }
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
