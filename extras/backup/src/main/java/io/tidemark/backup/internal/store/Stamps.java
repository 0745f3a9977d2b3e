package io.tidemark.backup.internal.store;

import io.tidemark.backup.internal.store.ClockRecord.Jump;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.archive.upload.DamagedObjectException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Searches the offsets and times of a journal's points, without decoding them. Skips damaged objects. */
public final class Stamps implements JournalReader.Handler {
    /** A point's offset and time. */
    record Stamp(long offset, long timeMs) {}

    private final JournalReader reader;
    private long end;
    private @Nullable Stamp found;

    public Stamps(JournalReader reader) {
        this.reader = reader;
    }

    /** Returns the last point below an offset. */
    @Nullable
    Stamp before(long endOffset) {
        end = Math.min(endOffset, reader.summary().endOffset());
        found = null;
        while (found == null && end > reader.summary().startOffset()) {
            end--;
            reader.forEach(end, end + 1, this);
        }
        return found;
    }

    @Override
    public void onRecord(RecordKey key, RecordCursor record, int batchBytes) {
        end = key.lastPoint() + 1;
        found = key.chunk() == null ? new Stamp(record.offset(), record.timestamp()) : null;
    }

    @Override
    public void onDamage(DamagedObjectException damage) {
        end = Math.min(end, damage.fromOffset());
    }

    /** Returns the first point after a time, in a range of offsets whose times rise. */
    @Nullable
    Stamp firstAfter(long timeMs, long fromOffset, long toOffset) {
        Stamp first = null;
        long low = fromOffset;
        long high = toOffset;
        while (low < high) {
            final long middle = (low + high) >>> 1;
            final Stamp stamp = before(middle + 1);
            if (stamp == null || stamp.offset < low || stamp.timeMs <= timeMs) {
                low = middle + 1;
            } else {
                first = stamp;
                high = stamp.offset;
            }
        }
        return first;
    }

    /** Returns the jumps backwards, in order. Of those that no writer has listed, it finds the ones near a time. */
    public List<Jump> jumpsBackwards(ClockRecord clock, long nearMs) {
        final long start = reader.summary().startOffset();
        final NavigableMap<Long, Jump> jumps = new TreeMap<>();
        clock.jumps().stream()
                .filter(jump -> jump.isBackwards() && jump.offset() > start)
                .forEach(jump -> jumps.put(jump.offset(), jump));
        if (clock.listedFrom() > start) {
            sample(reader.offsetForTime(nearMs + 1, true), clock.listedFrom(), jumps);
        }
        return List.copyOf(jumps.values());
    }

    /**
     * Tests points at doubling distances. After a jump back by an hour, an hour's points are older than an earlier one.
     * A jump that matters is less than that hour away from the first offset, so the steps do not pass over all of them.
     */
    private void sample(long fromOffset, long toOffset, NavigableMap<Long, Jump> jumps) {
        Stamp previous = null;
        for (long distance = 0; ; distance = Math.max(1, 2 * distance)) {
            final Stamp stamp = before(Math.min(toOffset, fromOffset + distance));
            if (stamp != null && !stamp.equals(previous)) {
                final Stamp newer = previous != null && previous.timeMs > stamp.timeMs
                        ? previous
                        : before(Math.min(stamp.offset, reader.offsetForTime(stamp.timeMs + 1, true)) + 1);
                if (newer != null
                        && newer.timeMs > stamp.timeMs
                        && jumps.subMap(newer.offset, false, stamp.offset, true).isEmpty()) {
                    final Jump jump = jumpBetween(newer, stamp);
                    jumps.put(jump.offset(), jump);
                }
                previous = stamp;
            }
            if (fromOffset + distance >= toOffset) {
                return;
            }
        }
    }

    /** Bisects the offsets between a point and a later one with an earlier time. */
    private Jump jumpBetween(Stamp first, Stamp last) {
        Stamp left = first;
        Stamp right = last;
        long low = left.offset + 1;
        while (low < right.offset) {
            final long middle = (low + right.offset) >>> 1;
            final Stamp stamp = before(middle + 1);
            if (stamp != null && stamp.offset >= low && stamp.timeMs < left.timeMs) {
                right = stamp;
            } else {
                left = stamp == null ? left : stamp;
                low = middle + 1;
            }
        }
        return new Jump(left.offset, right.offset, left.timeMs, right.timeMs);
    }
}
