package io.tidemark.log.queue;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The offsets that a destination is done with: all below its position, and ranges above it. Adjacent ranges merge, so
 * there is at most one for each batch that is unfinished. Thread-safe.
 */
final class Delivered {
    /** From the first offset of a range to its exclusive end. */
    private final NavigableMap<Long, Long> ranges = new TreeMap<>();

    private long position;

    Delivered(long position) {
        this.position = position;
    }

    /** Adds a range, which may overlap others. If the heap is full, it can be repeated. */
    synchronized void add(long from, long to) {
        if (to <= Math.max(from, position)) {
            return;
        }
        final Map.Entry<Long, Long> before = ranges.floorEntry(from);
        final long start = before != null && before.getValue() >= from ? before.getKey() : from;
        final Map.Entry<Long, Long> last = ranges.floorEntry(to);
        final long end = last == null ? to : Math.max(to, last.getValue());
        if (start <= position) {
            position = end;
            ranges.headMap(end, true).clear();
        } else {
            ranges.put(start, end);
            ranges.subMap(start, false, end, true).clear();
        }
    }

    /** Returns the first offset, from this one on, that is not done. */
    synchronized long firstOpen(long offset) {
        final long from = Math.max(offset, position);
        final Map.Entry<Long, Long> range = ranges.floorEntry(from);
        return range == null ? from : Math.max(from, range.getValue());
    }

    /** Counts the offsets of a range that are not done. */
    synchronized long countOpen(long from, long to) {
        final long start = Math.max(from, position);
        long count = Math.max(0, to - start);
        for (final Map.Entry<Long, Long> range : ranges.entrySet()) {
            count -= Math.max(0, Math.min(to, range.getValue()) - Math.max(start, range.getKey()));
        }
        return count;
    }

    synchronized long position() {
        return position;
    }

    /** Returns a copy of the ranges above the position. */
    synchronized NavigableMap<Long, Long> ranges() {
        return new TreeMap<>(ranges);
    }
}
