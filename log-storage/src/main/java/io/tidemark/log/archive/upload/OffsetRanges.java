package io.tidemark.log.archive.upload;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An immutable set of offsets. Beyond 1,024 ranges it forgets some, but never the first or the last.
 *
 * @param ranges in ascending order, with gaps between them
 */
public record OffsetRanges(List<Range> ranges) {
    public static final OffsetRanges NONE = new OffsetRanges(List.of());

    private static final int RANGES_MAX = 1_024;
    private static final Pattern LINE = Pattern.compile("^range=(\\d{1,18}) (\\d{1,18})$", Pattern.MULTILINE);

    /** The offsets from {@code from} up to, and without, {@code next}. */
    public record Range(long from, long next) {}

    public boolean isEmpty() {
        return ranges.isEmpty();
    }

    public long count() {
        return ranges.stream().mapToLong(range -> range.next - range.from).sum();
    }

    /** Returns the first range of a set that is not empty. */
    public Range first() {
        return ranges.get(0);
    }

    /** Returns the offset after a set that is not empty. */
    public long end() {
        return ranges.get(ranges.size() - 1).next;
    }

    /** Returns the first offset from one on, or the largest number. */
    long ceiling(long offset) {
        final OffsetRanges left = from(offset);
        return left.isEmpty() ? Long.MAX_VALUE : left.first().from;
    }

    /** Returns the offsets from one on. */
    public OffsetRanges from(long offset) {
        return without(0, offset);
    }

    public OffsetRanges with(long from, long next) {
        if (from >= next) {
            return this;
        }
        final List<Range> joined = new ArrayList<>();
        Range added = new Range(from, next);
        int place = 0;
        for (final Range range : ranges) {
            if (range.next < from || range.from > next) {
                joined.add(range);
                place += range.next < from ? 1 : 0;
            } else {
                added = new Range(Math.min(added.from, range.from), Math.max(added.next, range.next));
            }
        }
        joined.add(place, added);
        while (joined.size() > RANGES_MAX) {
            joined.remove(joined.size() - 2);
        }
        return new OffsetRanges(List.copyOf(joined));
    }

    public OffsetRanges without(long from, long next) {
        if (from >= next) {
            return this;
        }
        final List<Range> left = new ArrayList<>();
        for (final Range range : ranges) {
            if (range.from < from) {
                left.add(new Range(range.from, Math.min(range.next, from)));
            }
            if (range.next > next) {
                left.add(new Range(Math.max(range.from, next), range.next));
            }
        }
        return new OffsetRanges(List.copyOf(left));
    }

    String encode() {
        return ranges.stream()
                .map(range -> "range=" + range.from + " " + range.next + "\n")
                .collect(Collectors.joining());
    }

    /** Ignores other lines. */
    static OffsetRanges parse(String text) {
        OffsetRanges parsed = NONE;
        for (final Matcher line = LINE.matcher(text); line.find(); ) {
            parsed = parsed.with(Long.parseLong(line.group(1)), Long.parseLong(line.group(2)));
        }
        return parsed;
    }
}
