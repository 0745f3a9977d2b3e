package io.tidemark.log.clean;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.checkpoint.AgesFile;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentAge;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.StoreClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Dates the segments of a log. A segment is as old as its last record, and the earliest of these times counts: when
 * this process saw the append, the file's modification time, what a leader has reported, and what a replica saved in an
 * earlier run. Uncertain times are rounded up. All times use {@link StoreClock}. Thread-safe.
 */
public final class SegmentAges {
    /** A leader's time is saved at once only if it is earlier than the known one by more than this. */
    private static final long TOLERANCE_MS = 1_000;

    private static final long RETRY_MS = 30_000;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final StoreClock clock;

    /** Null unless the log is a broker's replica. */
    private volatile @Nullable AgesFile file;

    private volatile long saveAtMs = Long.MAX_VALUE;

    SegmentAges(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        clock = context.storeClock();
    }

    /** Dates all segments while a replica opens, so that it can report their ages without using the disk. */
    public void load(AgesFile saved) throws IOException {
        file = saved;
        final LogView view = segments.view();
        if (view.sizeBytes() == 0) {
            return;
        }
        for (int i = 0; i < view.segmentCount(); i++) {
            lastMs(view.segment(i));
        }
        for (final AgesFile.Entry entry : saved.read()) {
            if (segments.epochs().epochBefore(entry.endOffset()) == entry.lastEpoch()) {
                backdate(entry.endOffset(), entry.timeMs());
            }
        }
    }

    /** Dates what was appended since the last call, and returns the size of the segment. */
    int observe(Segment segment) {
        // The size is read before the clock, so that no record is dated before its append.
        final int size = segment.size();
        if (size == 0 || segment.age().hasGrownTo(size)) {
            segment.age().storedBy(size, clock.nowMs());
        }
        return size;
    }

    long lastMs(Segment segment) {
        final int size = observe(segment);
        if (segment.age().lastMs(size) == SegmentAge.UNKNOWN) {
            segment.age().storedBy(size, fileTime(segment));
        }
        return segment.age().lastMs(size);
    }

    /** After a restart this uses the timestamp of the first batch. A wrong one mistimes a roll but deletes nothing. */
    long firstMs(Segment segment) {
        observe(segment);
        if (segment.age().firstMs() == SegmentAge.UNKNOWN) {
            segment.age().begunBy(firstTimestamp(segment, clock.nowMs()));
        }
        return segment.age().firstMs();
    }

    /** Gives compacted segments the time of the newest one that they replace. */
    void merged(List<Segment> sources, List<Segment> cleaned) {
        long newestMs = Long.MIN_VALUE;
        for (final Segment source : sources) {
            newestMs = Math.max(newestMs, source.age().lastMs(source.size()));
        }
        for (final Segment segment : cleaned) {
            segment.age().storedBy(segment.size(), newestMs);
        }
    }

    /** Takes a leader's age for the records below an offset (R37). Owner thread only. */
    public void adopt(long endOffset, long ageMs) {
        final long nowMs = clock.nowMs();
        if (backdate(endOffset, nowMs - ageMs) > TOLERANCE_MS && saveAtMs == Long.MAX_VALUE) {
            // The file has a line for each segment, so a longer log is saved less often.
            saveAtMs = nowMs + segments.view().segmentCount();
            status.changed().set();
        }
    }

    /** Dates the segments that end at or below an offset, and returns the most by which one became older. */
    private long backdate(long endOffset, long timeMs) {
        final LogView view = segments.view();
        long gainMs = 0;
        for (int i = view.floor(endOffset); i >= 0; i--) {
            final Segment segment = view.segment(i);
            final int size = observe(segment);
            if (size > 0 && view.endOf(i, view.endOffset()) <= endOffset) {
                final long knownMs = Math.min(clock.nowMs(), segment.age().lastMs(size));
                if (knownMs <= timeMs) {
                    break;
                }
                segment.age().storedBy(size, timeMs);
                gainMs = Math.max(gainMs, knownMs - timeMs);
            }
        }
        return gainMs;
    }

    /** Saves the times that a leader has reported, because the files' own times are later. */
    public void maintain(long nowMs) {
        if (nowMs >= saveAtMs) {
            saveAtMs = Long.MAX_VALUE;
            synchronized (status.flushLock()) {
                if (status.isUsable()) {
                    save();
                }
            }
        }
    }

    /** Saves the times of a replica that has records. Requires the flush lock. */
    public void save() {
        final AgesFile target = file;
        // Read the end first: only a later view is sure to contain all segments below it.
        final long end = segments.view().endOffset();
        final LogView view = segments.view();
        if (target == null || view.sizeBytes() == 0) {
            return;
        }
        final List<AgesFile.Entry> entries = new ArrayList<>();
        for (int i = 0; i < view.segmentCount(); i++) {
            final long offset = view.endOf(i, end);
            entries.add(new AgesFile.Entry(offset, segments.epochs().epochBefore(offset), lastMs(view.segment(i))));
        }
        try {
            target.write(entries);
        } catch (final IOException e) {
            // No record depends on the file, so the log does not fail.
            saveAtMs = clock.nowMs() + RETRY_MS;
        }
    }

    private long fileTime(Segment segment) {
        try {
            return clock.timeOf(context.files().fileSystem().lastModifiedMs(segment.path()));
        } catch (final IOException e) {
            // Treat an unknown age as new. Reads report a missing file.
            return clock.nowMs();
        }
    }

    private long firstTimestamp(Segment segment, long nowMs) {
        final byte[] header = new byte[BatchDescriptor.HEADER_LENGTH];
        try (FileHandle file = context.files().fileSystem().open(segment.path(), OpenMode.READ)) {
            if (file.read(ByteBuffer.wrap(header), 0) < header.length) {
                return nowMs;
            }
        } catch (final IOException e) {
            return nowMs;
        }
        final long timestamp = Buffers.wrap(header).getLong(BatchDescriptor.BASE_TIMESTAMP, BIG_ENDIAN);
        return timestamp < 0 ? nowMs : Math.min(nowMs, clock.timeOf(timestamp));
    }
}
