package io.tidemark.log.segment;

import io.tidemark.log.io.MappedFile;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A pool of index pages. Active segments reuse the pages of closed or deleted ones, so a log in steady state does not
 * allocate. Also counts the indexes of active segments, which cannot be evicted. Thread-safe; the monitor is taken once
 * per several megabytes of batches.
 */
public final class IndexMemory {
    /** Longs in a page. */
    static final int PAGE_LONGS = 1024;

    /** 16 MiB: the indexes of two or three segments of 1 GiB. */
    private static final int FREE_MAX = 2048;

    private static final int PAGE_BYTES = PAGE_LONGS * Long.BYTES;
    private static final long ACTIVE_BYTES_MIN = 256 * 1024;

    /** A whole number of entries of both kinds of index. */
    private static final int CHUNK_BYTES = 24 * 1024;

    private record Returned(List<long[]> pages, List<MappedFile> leases) {
        boolean isReadable() {
            leases.removeIf(MappedFile::isUnmapped);
            return !leases.isEmpty();
        }
    }

    private final ArrayDeque<long[]> free = new ArrayDeque<>();
    private final List<Returned> returned = new ArrayList<>();
    private final AtomicReference<byte @Nullable []> idleChunk = new AtomicReference<>();

    /** The last measurement, plus an estimate of the entries added since. */
    private final AtomicLong activeBytes = new AtomicLong();

    private final long activeBytesMax;
    private final int freeMax;

    /** Takes the limit for the indexes of active segments. Unused pages take at most half as much again. */
    public IndexMemory(long bytesMax) {
        activeBytesMax = Math.max(ACTIVE_BYTES_MIN, bytesMax);
        freeMax = (int) Math.min(FREE_MAX, activeBytesMax / 2 / PAGE_BYTES);
    }

    /** Records the size of the indexes of all active segments, and returns by how much it exceeds the limit. */
    public long measuredActive(long bytes) {
        activeBytes.set(bytes);
        return bytes - activeBytesMax;
    }

    void onAdded(int bytes) {
        activeBytes.addAndGet(bytes);
    }

    /** Whether the indexes of active segments use more than half of their limit. */
    boolean isScarce() {
        return activeBytes.get() > activeBytesMax / 2;
    }

    long activeAndFreeBytes() {
        return activeBytes.get() + (long) freePages() * PAGE_BYTES;
    }

    synchronized long[] take() {
        if (free.isEmpty()) {
            collect();
        }
        final long[] page = free.poll();
        return page == null ? new long[PAGE_LONGS] : page;
    }

    /**
     * Recycles an index's pages once the leases are released, since readers use an index only under a lease.
     * Idempotent.
     */
    synchronized void giveBack(IndexEntries entries, List<MappedFile> leases) {
        final List<long[]> pages = entries.releasePages();
        if (!pages.isEmpty()) {
            returned.add(new Returned(pages, new ArrayList<>(leases)));
            collect();
        }
    }

    byte[] takeChunk() {
        final byte[] idle = idleChunk.getAndSet(null);
        return idle == null ? new byte[CHUNK_BYTES] : idle;
    }

    /** Recycles a chunk, which the caller must no longer use. */
    void giveBack(byte[] chunk) {
        idleChunk.set(chunk);
    }

    private void collect() {
        for (final Iterator<Returned> all = returned.iterator(); all.hasNext(); ) {
            final Returned next = all.next();
            if (!next.isReadable()) {
                all.remove();
                // More than that many are left to the garbage collector.
                final int room = Math.min(freeMax - free.size(), next.pages.size());
                free.addAll(next.pages.subList(0, room));
            }
        }
    }

    synchronized int freePages() {
        return free.size();
    }
}
