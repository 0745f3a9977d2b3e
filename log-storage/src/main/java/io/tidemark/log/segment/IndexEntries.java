package io.tidemark.log.segment;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An append-only array of index entries. It starts small, because most logs are, then grows by {@link IndexMemory}
 * pages. One thread writes; any thread may read below a count that it has observed.
 */
final class IndexEntries {
    private static final int FIRST_LONGS = 16;
    private static final int SMALL_LONGS_MAX = 128;
    private static final int PAGE_SHIFT = Integer.numberOfTrailingZeros(IndexMemory.PAGE_LONGS);
    private static final int PAGE_MASK = IndexMemory.PAGE_LONGS - 1;
    private static final long[] NO_PAGE = {};

    private final IndexMemory memory;
    // Volatile, to publish the contents of a grown table.
    private volatile long[][] pages = {new long[FIRST_LONGS]};
    private boolean isReleased;

    IndexEntries(IndexMemory memory) {
        this.memory = memory;
    }

    /** Returns the heap size of this many longs. Above the small sizes, it is a multiple of the page size. */
    static long bytesFor(int longs) {
        return (long) (longs <= SMALL_LONGS_MAX ? longs : (longs + PAGE_MASK) & ~PAGE_MASK) * Long.BYTES;
    }

    IndexMemory memory() {
        return memory;
    }

    long get(int at) {
        return pages[at >>> PAGE_SHIFT][at & PAGE_MASK];
    }

    void add(int at, long value) {
        final int page = at >>> PAGE_SHIFT;
        long[][] table = pages;
        if (page == table.length || (at & PAGE_MASK) >= table[page].length) {
            table = grow(table, page);
        }
        table[page][at & PAGE_MASK] = value;
    }

    /** Copies the first longs of another array into this empty one. */
    void fillFrom(IndexEntries source, int longs) {
        int at = 0;
        while (at < longs) {
            // Makes room for this long, and usually for a page of them.
            add(at, 0);
            final long[] page = pages[at >>> PAGE_SHIFT];
            final int count = Math.min(longs - at, page.length - (at & PAGE_MASK));
            System.arraycopy(source.pages[at >>> PAGE_SHIFT], at & PAGE_MASK, page, at & PAGE_MASK, count);
            at += count;
        }
    }

    private long[][] grow(long[][] before, int page) {
        long[][] table = before;
        if (page == 0) {
            final long[] small = before[0];
            final long[] larger = small.length < SMALL_LONGS_MAX ? new long[2 * small.length] : memory.take();
            System.arraycopy(small, 0, larger, 0, small.length);
            table = new long[][] {larger};
            pages = table;
            return table;
        }
        if (page == before.length) {
            table = Arrays.copyOf(before, 2 * page);
            Arrays.fill(table, page, table.length, NO_PAGE);
            pages = table;
        }
        table[page] = memory.take();
        return table;
    }

    /** Detaches all full pages. Called under the pool's monitor. */
    List<long[]> releasePages() {
        final List<long[]> whole = new ArrayList<>();
        if (!isReleased) {
            isReleased = true;
            for (final long[] page : pages) {
                if (page.length == IndexMemory.PAGE_LONGS) {
                    whole.add(page);
                }
            }
        }
        return whole;
    }
}
