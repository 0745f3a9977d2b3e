package io.tidemark.client.internal.consumer;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * One consumer's part of the {@link PrefetchBudget}. Client thread only, except where noted.
 *
 * <p>Eviction frees a chunk's memory and leaves the chunk in the queue. The poll that reaches it fetches again from the
 * partition's position. The newest chunks go first, and the oldest only after a grace period.
 */
final class PrefetchShare {
    /** An estimate of the heap that a chunk takes besides its batches. */
    private static final int CHUNK_OVERHEAD_BYTES = 256;

    private static final int READ_BYTES_MIN = 1024;
    private static final int BACKLOG_READ_BYTES_MIN = 64 * 1024;
    private static final long GRACE_MIN_NS = 100_000_000L;
    private static final long GRACE_MAX_NS = 30_000_000_000L;

    private final PrefetchBudget budget;
    private final ChunkQueue chunks;
    private final AtomicLong usedBytes = new AtomicLong();

    // Set by one of the two threads and cleared by the other.
    private volatile boolean starved;
    private volatile boolean evictedSincePoll;
    private volatile boolean deliveredSinceEviction = true;

    private volatile boolean blocked;
    private boolean queued;
    private long graceNs = GRACE_MIN_NS;

    PrefetchShare(PrefetchBudget budget, ChunkQueue chunks) {
        this.budget = budget;
        this.chunks = chunks;
    }

    /** Returns the memory that a reply of this length counts as. */
    static long costOf(int length) {
        return (long) ChunkBuffers.capacityFor(length) + CHUNK_OVERHEAD_BYTES;
    }

    PrefetchBudget budget() {
        return budget;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    /** Counts memory, or releases it if the number is negative. Thread-safe. */
    void add(long bytes) {
        usedBytes.addAndGet(bytes);
        budget.usedBytes().addAndGet(bytes);
    }

    /** Returns a read size at which two replies for each of these partitions fit into the share. */
    int readBytes(int partitions, boolean isBacklog) {
        final long share = budget.shareBytes();
        final long floor = isBacklog ? Math.min(BACKLOG_READ_BYTES_MIN, share / 4) : 0;
        final long bytes = Math.max(Math.max(READ_BYTES_MIN, floor), share / 2 / Math.max(2, partitions));
        return Integer.highestOneBit((int) Math.min(Integer.MAX_VALUE, bytes));
    }

    /** Returns whether the caller may {@link #add} this much. Evicts paused partitions that take most of the share. */
    boolean admit(long bytes, boolean hasPaused, long nowNs) {
        if (evictedSincePoll) {
            return false;
        }
        if (hasPaused && !budget.hasRoom(this, bytes)) {
            evictPaused(bytes, nowNs);
        }
        return budget.hasRoom(this, bytes) || (starved && usedBytes() == 0 && budget.makeRoom(this, bytes, nowNs));
    }

    void onChunkAdded() {
        starved = false;
    }

    /** Records whether a read is waiting for memory, and returns whether the client thread must check again soon. */
    boolean onTick(boolean isBlocked) {
        final boolean wasBlocked = blocked;
        if (wasBlocked != isBlocked) {
            blocked = isBlocked;
        }
        if (!isBlocked || !starved || usedBytes() > 0) {
            budget.dequeue(this);
        }
        // The consumer may have read the flag just before it was set. Grace periods end without a signal.
        return isBlocked && (!wasBlocked || starved);
    }

    /** Records the result of a poll, and returns whether to wake the client thread. Consumer thread only. */
    boolean onPolled(boolean delivered) {
        final boolean changed = evictedSincePoll || (!delivered && !starved);
        if (changed) {
            evictedSincePoll = false;
        }
        if (starved == delivered) {
            starved = !delivered;
        }
        if (delivered && !deliveredSinceEviction) {
            deliveredSinceEviction = true;
        }
        return changed && blocked;
    }

    /** Whether a read waits for memory that this consumer frees. Thread-safe. */
    boolean isAwaited() {
        return blocked || budget.isContended();
    }

    boolean isActive() {
        return usedBytes() > 0 || (blocked && !evictedSincePoll);
    }

    boolean isQueued() {
        return queued;
    }

    void isQueued(boolean value) {
        queued = value;
    }

    /** Evicts down to this size, but not the oldest chunk. */
    void evictAbove(long bytes, long nowNs) {
        if (usedBytes() > bytes) {
            final List<FetchedChunk> held = held();
            for (int i = held.size() - 1; i > 0 && usedBytes() > bytes; i--) {
                evict(held, i, true, nowNs);
            }
        }
    }

    void evictWhile(BooleanSupplier isNeeded, long nowNs) {
        if (usedBytes() > 0) {
            final List<FetchedChunk> held = held();
            for (int i = held.size() - 1; i >= 0 && isNeeded.getAsBoolean(); i--) {
                evict(held, i, true, nowNs);
            }
        }
    }

    private void evictPaused(long bytes, long nowNs) {
        final List<FetchedChunk> held = held();
        long pausedBytes = 0;
        for (FetchedChunk chunk : held) {
            pausedBytes += chunk.source().isPaused() ? chunk.cost() : 0;
        }
        for (int i = held.size() - 1; i >= 0 && 2 * pausedBytes > usedBytes() && !budget.hasRoom(this, bytes); i--) {
            if (held.get(i).source().isPaused()) {
                pausedBytes -= held.get(i).cost();
                evict(held, i, false, nowNs);
            }
        }
    }

    private List<FetchedChunk> held() {
        final List<FetchedChunk> held = new ArrayList<>();
        for (FetchedChunk chunk : chunks) {
            if (chunk.holdsMemory()) {
                held.add(chunk);
            }
        }
        return held;
    }

    private void evict(List<FetchedChunk> held, int index, boolean forAnotherConsumer, long nowNs) {
        final FetchedChunk chunk = held.get(index);
        if (index == 0) {
            if (nowNs - chunk.fetchedAtNs() < graceNs) {
                return;
            }
            // A consumer that polls rarely must eventually find its data.
            graceNs =
                    deliveredSinceEviction ? Math.max(GRACE_MIN_NS, graceNs / 2) : Math.min(GRACE_MAX_NS, graceNs * 2);
            deliveredSinceEviction = false;
        }
        if (chunk.evict()) {
            budget.discards().add(1);
            if (forAnotherConsumer) {
                evictedSincePoll = true;
                chunks.stopDelivery();
            } else {
                // The partition may have been resumed meanwhile, and a poll must then fetch it again.
                chunks.signal();
            }
        }
    }
}
