package io.tidemark.backup.internal.store;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a point knows of its writers' clocks: the time that expiry may trust, and where the points' times jump.
 *
 * <p>A run cannot tell a clock that is a month ahead from a backup that was stopped for a month. So it trusts only the
 * time of the previous run, plus its own uptime. The next run trusts this one's time, if its own clock agrees. A run
 * that continues trusts a reading of its clock once that is {@code keep} old, because all earlier points are too.
 */
public final class ClockRecord {
    private static final int JUMPS_MAX = 64;
    private static final long JUMP_MS_MIN = TimeUnit.MINUTES.toMillis(1);

    /**
     * Two consecutive points whose times are not known to be by the same clock.
     *
     * @param sinceOffset the first of the points before the jump that one run has made without a jump
     * @param offset the point after the jump
     */
    public record Jump(long sinceOffset, long offset, long beforeMs, long afterMs) {
        boolean isBackwards() {
            return afterMs < beforeMs;
        }
    }

    private record Reading(long run, long uptimeMs, long wallMs) {
        boolean continues(Reading earlier) {
            return run == earlier.run && uptimeMs >= earlier.uptimeMs;
        }

        void write(DataOutput out) throws IOException {
            out.writeLong(run);
            out.writeLong(uptimeMs);
            out.writeLong(wallMs);
        }

        static Reading read(DataInput in) throws IOException {
            return new Reading(in.readLong(), in.readLong(), in.readLong());
        }
    }

    private final List<Jump> jumps = new ArrayList<>();
    private Reading last;
    /** The reading that is trusted when it is {@code keep} old. */
    private Reading waiting;
    /** The reading of the last point. */
    private @Nullable Reading appended;

    private long trustedMs;
    private long sinceOffset;
    private long listedFrom;

    /** Begins at a time of an unknown run. The jumps below an offset are unknown too. */
    public ClockRecord(long timeMs, long listedFrom) {
        // No reading continues this uptime.
        this.last = new Reading(0, Long.MAX_VALUE, timeMs);
        this.waiting = last;
        this.trustedMs = timeMs;
        this.listedFrom = listedFrom;
    }

    /** Returns the wall clock's time at the last {@link #advance}. */
    long nowMs() {
        return last.wallMs;
    }

    /** Returns the time by which points expire. */
    public long trustedMs() {
        return trustedMs;
    }

    /** Returns the jumps in the order of their offsets. */
    List<Jump> jumps() {
        return jumps;
    }

    /** Returns the offset from which {@link #jumps} has every jump backwards. */
    long listedFrom() {
        return listedFrom;
    }

    void advance(WriterClock clock, long keepMs) {
        final Reading now = new Reading(clock.run(), clock.uptimeMs(), clock.nowMs());
        if (now.continues(last)) {
            trustedMs += now.uptimeMs - last.uptimeMs;
            if (now.uptimeMs - waiting.uptimeMs >= keepMs) {
                trustedMs = Math.max(trustedMs, waiting.wallMs + now.uptimeMs - waiting.uptimeMs);
                waiting = now;
            }
        } else {
            trustedMs = last.wallMs;
            waiting = now;
        }
        trustedMs = Math.min(trustedMs, now.wallMs);
        last = now;
    }

    /** Notes a point that is about to be appended after another, whose offset is -1 if there is none. */
    void beforePoint(long previousOffset, long previousMs, long offset, long timeMs, long keepMs) {
        final Reading before = appended;
        final long elapsedMs = before != null && last.continues(before) ? last.uptimeMs - before.uptimeMs : -1;
        final boolean hasJumped = timeMs - previousMs - elapsedMs > Math.min(JUMP_MS_MIN, keepMs / 10);
        // A jump forwards matters only for the earlier points of a run. Listing no others keeps the list short.
        if (previousOffset >= 0 && (timeMs < previousMs || (hasJumped && sinceOffset < previousOffset))) {
            jumps.add(new Jump(sinceOffset, offset, previousMs, timeMs));
        }
        if (jumps.size() > JUMPS_MAX) {
            listedFrom = Math.max(listedFrom, jumps.remove(0).offset + 1);
        }
        if (elapsedMs < 0 || hasJumped || timeMs < previousMs) {
            sinceOffset = offset;
        }
        appended = last;
    }

    void onExpired(long journalStart) {
        jumps.removeIf(jump -> jump.offset <= journalStart);
    }

    void write(DataOutput out) throws IOException {
        last.write(out);
        waiting.write(out);
        out.writeLong(trustedMs);
        out.writeLong(sinceOffset);
        out.writeLong(listedFrom);
        out.writeInt(jumps.size());
        for (Jump jump : jumps) {
            out.writeLong(jump.sinceOffset);
            out.writeLong(jump.offset);
            out.writeLong(jump.beforeMs);
            out.writeLong(jump.afterMs);
        }
    }

    static ClockRecord read(DataInput in) throws IOException {
        final ClockRecord clock = new ClockRecord(0, 0);
        clock.last = Reading.read(in);
        clock.appended = clock.last;
        clock.waiting = Reading.read(in);
        clock.trustedMs = in.readLong();
        clock.sinceOffset = in.readLong();
        clock.listedFrom = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            clock.jumps.add(new Jump(in.readLong(), in.readLong(), in.readLong(), in.readLong()));
        }
        return clock;
    }
}
