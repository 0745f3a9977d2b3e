package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.store.ClockRecord.Jump;
import io.tidemark.backup.internal.store.Stamps.Stamp;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds a journal's points by their time. The times rise, except after a run with a wrong clock. Each jump backwards
 * begins a new <i>series</i> of rising times. With nightly runs, the days 1, 2, 33, 4, 5 show a clock that was ahead,
 * and 1, 2, -27, 4, 5 one that was behind. A search leaves out the points of that clock, except at their exact times.
 */
public final class PointTimes {
    /** The clocks of a writer and a reader may differ by this much. */
    private static final long SKEW_MS = TimeUnit.MINUTES.toMillis(1);

    /** Which clock was wrong at a jump backwards. */
    private enum Fault {
        EARLIER_WAS_AHEAD,
        LATER_WAS_BEHIND,
        UNKNOWN
    }

    private final JournalReader reader;
    private final Stamps stamps;
    private final long timeMs;
    private final long nowMs;
    /** The jump with an index ends the series with that number. */
    private final List<Jump> jumps;

    private PointTimes(JournalReader reader, Point last, long timeMs, long nowMs) {
        this.reader = reader;
        this.stamps = new Stamps(reader);
        this.timeMs = timeMs;
        this.nowMs = nowMs;
        this.jumps = stamps.jumpsBackwards(last.clock(), timeMs);
    }

    /**
     * Returns the last point at or before a time, or null if there is none or it has expired.
     *
     * @throws BackupException if a wrong clock leaves in doubt which one that is
     */
    public static @Nullable Point at(JournalReader reader, long timeMs, boolean skipsDamage) {
        final Point last = timeMs >= Long.MAX_VALUE - 1 ? null : reader.last(true);
        return last == null
                ? reader.last(skipsDamage)
                : new PointTimes(reader, last, timeMs, WriterClock.SYSTEM.nowMs()).choose(skipsDamage);
    }

    /** Returns the oldest point that must stay when those before a time expire, or null if none expires. */
    public static @Nullable Point oldestKept(JournalReader reader, long timeMs, long nowMs) {
        final Point last = reader.last(true);
        if (last == null) {
            return null;
        }
        final PointTimes times = new PointTimes(reader, last, timeMs, nowMs);
        final int series = times.lastSeries(false);
        final Point oldest = reader.before(times.endIn(series, timeMs, true), true);
        for (Jump jump : last.clock().jumps()) {
            if (oldest != null
                    && !jump.isBackwards()
                    && jump.sinceOffset() < oldest.offset()
                    && oldest.offset() < jump.offset()) {
                // A pause of a month after a run may instead mean that its clock was a month behind.
                final long end = times.endIn(series, timeMs - (jump.afterMs() - jump.beforeMs()), true);
                return reader.before(Math.max(end, jump.sinceOffset() + 1), true);
            }
        }
        return oldest;
    }

    private @Nullable Point choose(boolean skipsDamage) {
        for (int series = jumps.size(); series >= 0 && !jumps.isEmpty(); series--) {
            final Stamp stamp = lastIn(series);
            if (stamp != null && stamp.timeMs() == timeMs) {
                return reader.before(stamp.offset() + 1, skipsDamage);
            }
        }
        final int series = lastSeries(true);
        final long end = endIn(series, timeMs, skipsDamage);
        final Point point = reader.before(end, skipsDamage);
        final Stamp next = point == null || point.timeMs() == timeMs ? null : stamps.before(end + 1);
        if (point != null
                && next != null
                && next.offset() == end
                && isMisdated(next, point, series)
                && LaterRecords.beginBy(reader, point, timeMs)) {
            throw inDoubt(point.timeMs(), next.timeMs());
        }
        return point;
    }

    /** Returns the last series whose point for the time has a right clock, or else the first series. */
    private int lastSeries(boolean failsInDoubt) {
        for (int series = jumps.size(); series > 0; series--) {
            final Stamp stamp = lastIn(series);
            if (stamp == null) {
                continue;
            }
            final Jump jump = jumps.get(series - 1);
            final Fault fault = stamp.timeMs() > jump.beforeMs() ? null : faultAt(series - 1);
            if (fault == null || fault == Fault.EARLIER_WAS_AHEAD) {
                return series;
            }
            if (fault == Fault.UNKNOWN && failsInDoubt) {
                final Stamp earlier = lastIn(series - 1);
                throw inDoubt(earlier == null ? jump.beforeMs() : earlier.timeMs(), stamp.timeMs());
            }
        }
        return 0;
    }

    private long startOf(int series) {
        return series == 0
                ? reader.summary().startOffset()
                : jumps.get(series - 1).offset();
    }

    private long endOf(int series) {
        return series == jumps.size()
                ? reader.summary().endOffset()
                : jumps.get(series).offset();
    }

    /** Returns the offset of the first point of a series that is after a time, or the end of the series. */
    private long endIn(int series, long ms, boolean skipsDamage) {
        if (series < jumps.size() && jumps.get(series).beforeMs() <= ms) {
            return endOf(series);
        }
        if (series == 0) {
            return Math.min(endOf(0), reader.offsetForTime(ms + 1, skipsDamage));
        }
        final Stamp next = stamps.firstAfter(ms, startOf(series), endOf(series));
        return next == null ? endOf(series) : next.offset();
    }

    private @Nullable Stamp lastIn(int series) {
        if (series > 0 && jumps.get(series - 1).afterMs() > timeMs) {
            return null;
        }
        final Stamp stamp = stamps.before(endIn(series, timeMs, true));
        return stamp == null || stamp.offset() < startOf(series) ? null : stamp;
    }

    /** A wrong run lies between two jumps in opposite directions, of which the one forwards is the longer. */
    private Fault faultAt(int index) {
        final Jump jump = jumps.get(index);
        if (jump.beforeMs() > nowMs) {
            return Fault.EARLIER_WAS_AHEAD;
        }
        final long backMs = jump.beforeMs() - jump.afterMs();
        final long earlierMs = pauseAround(jump.afterMs(), index);
        final long laterMs = pauseAround(jump.beforeMs(), index + 1);
        if (laterMs < 0 || laterMs > backMs) {
            return earlierMs > backMs ? Fault.UNKNOWN : Fault.LATER_WAS_BEHIND;
        }
        return earlierMs < 0 || earlierMs > backMs ? Fault.EARLIER_WAS_AHEAD : Fault.UNKNOWN;
    }

    /** Returns the time between the points of a series on both sides of a time, or -1 if one side has none. */
    private long pauseAround(long ms, int series) {
        final Stamp after = stamps.firstAfter(ms, startOf(series), endOf(series));
        final Stamp before = after == null ? null : stamps.before(after.offset());
        return after == null || before == null || before.offset() < startOf(series)
                ? -1
                : after.timeMs() - before.timeMs();
    }

    /** Returns whether the point after the chosen one has a wrong time, so that it may be before the time too. */
    private boolean isMisdated(Stamp next, Point chosen, int series) {
        if (next.timeMs() > nowMs + SKEW_MS && chosen.timeMs() <= nowMs) {
            return true;
        }
        if (series == jumps.size()) {
            return false;
        }
        final Jump jump = jumps.get(series);
        return next.offset() == jump.offset()
                || (next.timeMs() > jump.afterMs() && faultAt(series) != Fault.LATER_WAS_BEHIND);
    }

    private BackupException inDoubt(long earlierMs, long laterMs) {
        return new BackupException(
                "a writer's clock was wrong, so it is unknown which restore point is the last before that time: time="
                        + Instant.ofEpochMilli(timeMs) + "; choose the earlier one with --until-time "
                        + Instant.ofEpochMilli(earlierMs) + ", or the later one with --until-time "
                        + Instant.ofEpochMilli(laterMs),
                null);
    }
}
