package io.tidemark.log.checkpoint;

import java.util.Arrays;

/**
 * Maps monotonic store time to wall clock time, so that file times can be interpreted after the wall clock changed.
 * Each entry applies until the next. An ambiguous time resolves to the latest candidate, so no file is considered older
 * than it is. Immutable.
 */
public final class WallClockHistory {
    /** Nothing is known yet. */
    public static final WallClockHistory NONE = new WallClockHistory(new long[0]);
    /** The store's time is recorded durably at least so often: after a power failure files may be later by as much. */
    public static final long NOTED_MS = 600_000;

    /**
     * Maximum number of entries. When the oldest one is forgotten, its files count as stored when the next one began.
     */
    static final int ENTRIES_MAX = 1000;

    /** Differences up to here are not recorded. */
    private static final long JUMP_MS = 10_000;
    /**
     * For such differences, and because a store into a mapped page changes the time of its file only if the page was
     * written back since the last one, which Linux does within 35 s.
     */
    private static final long SLACK_MS = 60_000;

    /** Pairs: a time of the store, and what the wall clock showed then. */
    private final long[] entries;

    private WallClockHistory(long[] entries) {
        this.entries = entries;
    }

    /** Adds an entry if the wall clock has jumped; otherwise returns this. */
    public WallClockHistory with(long timeMs, long wallMs) {
        if (entries.length > 0 && Math.abs(wallMs - wallAt(timeMs)) <= JUMP_MS) {
            return this;
        }
        final int from = entries.length < 2 * ENTRIES_MAX ? 0 : 2;
        final long[] more = Arrays.copyOfRange(entries, from, entries.length + 2);
        more[more.length - 2] = timeMs;
        more[more.length - 1] = wallMs;
        return new WallClockHistory(more);
    }

    /**
     * Returns what the wall clock shows unless it is changed.
     *
     * @return milliseconds since the epoch, 0 when nothing is known
     */
    public long wallAt(long timeMs) {
        final int last = entries.length - 2;
        return last < 0 ? 0 : entries[last + 1] + timeMs - entries[last];
    }

    /**
     * Returns the latest store time, at most {@code nowMs}, that matches a wall clock time. A time between runs maps to
     * the start of the next run.
     */
    public long timeOf(long wallMs, long nowMs) {
        for (int i = entries.length - 2; i >= 0; i -= 2) {
            final long end = i + 2 < entries.length ? entries[i + 2] : nowMs;
            final long passedMs = wallMs - entries[i + 1];
            if (passedMs >= -SLACK_MS && passedMs <= end - entries[i] + NOTED_MS + SLACK_MS) {
                return Math.min(nowMs, entries[i] + Math.max(0, passedMs) + SLACK_MS);
            }
        }
        for (int i = 0; i < entries.length; i += 2) {
            if (entries[i + 1] > wallMs) {
                return entries[i];
            }
        }
        return nowMs;
    }

    public String encode() {
        final StringBuilder text = new StringBuilder();
        for (int i = 0; i < entries.length; i += 2) {
            text.append(i == 0 ? "" : ",").append(entries[i]).append('@').append(entries[i + 1]);
        }
        return text.toString();
    }

    public static WallClockHistory parse(String text) {
        final String[] numbers = text.isEmpty() ? new String[0] : text.split("[,@]", -1);
        if (numbers.length % 2 != 0) {
            throw new NumberFormatException("expected pairs of timestamps: " + text);
        }
        return new WallClockHistory(
                Arrays.stream(numbers).mapToLong(Long::parseLong).toArray());
    }
}
