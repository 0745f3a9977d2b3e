package io.tidemark.log.write;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.segment.IndexCheckpoint;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@code .snapshot} files of a log: one for the beginning of each segment, and the last one in each of the newest
 * {@value #INNER_MAX} ranges of 16 MiB. A truncation therefore finds one shortly before the new end. They are not
 * flushed. The monitor guards the files, so that maintenance writes them without waiting for an fsync. It is taken
 * after the flush lock.
 */
public final class SnapshotFiles {
    /** Largest file that is read: all batches of the producers that a table holds need less than 4 MiB. */
    private static final int BYTES_MAX = 16 << 20;

    private static final int RANGE_BYTES = 16 << 20;
    /** The snapshots that are kept inside segments. */
    private static final int INNER_MAX = 64;
    /** The batches between two snapshots are at least so many times larger than the first. */
    private static final int COST_FACTOR = 32;

    private static final int PENDING_BYTES_MAX = 1 << 20;

    /** A larger snapshot does not wait in memory for a flush. */
    private static final int WAITING_BYTES_MAX = 2 << 10;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogReader reader;
    /** The snapshots that are to be written, by offset. Only the owner thread adds any. */
    private final NavigableMap<Long, ProducerSnapshot> pending = new ConcurrentSkipListMap<>();
    /** The size of the active segment at which the next snapshot is due. For the owner thread. */
    private long dueBytes = IndexCheckpoint.stepBytes(0);

    private long writtenOffset = BatchDescriptor.NO_OFFSET;
    /** Offset of the newest snapshot read, scheduled or written, or {@code NO_OFFSET}. */
    private volatile long snapshotOffset = BatchDescriptor.NO_OFFSET;
    /** Whether a pending snapshot must not wait for a flush. */
    private volatile boolean isUrgent;

    /** Whether there may be files of snapshots. */
    private boolean mayHaveSnapshots = true;

    public SnapshotFiles(LogOwners owners, LogReader reader) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();

        this.reader = reader;
    }

    /** Thread-safe. */
    public boolean isNewestAt(long offset) {
        return snapshotOffset == offset;
    }

    /** Records that the snapshot at an offset was read and is valid. */
    public void markRead(long offset) {
        snapshotOffset = offset;
    }

    /** Whether the active segment has grown enough for another snapshot. */
    public boolean isDue() {
        final Segment active = segments.view().active();
        return active.size() >= (active.baseOffset() > snapshotOffset ? IndexCheckpoint.stepBytes(0) : dueBytes);
    }

    /** Queues a snapshot for maintenance. Never blocks. */
    public void schedule(ProducerSnapshot snapshot) {
        final boolean isStep = isDue() && isInner(snapshot.offset());
        final long bytes = snapshot.encode().remaining();
        final int size = segments.view().active().size();
        dueBytes = size + Math.max(IndexCheckpoint.stepBytes(size), COST_FACTOR * bytes);
        final boolean isFull = pending.size() >= INNER_MAX || pending.size() * bytes > PENDING_BYTES_MAX;
        final Long previous = pending.lowerKey(snapshot.offset());
        if (previous != null && (isReplacedBy(previous, snapshot.offset()) || (isFull && pending.size() > 1))) {
            pending.remove(previous);
        }
        pending.put(snapshot.offset(), snapshot);
        if (!isStep || isFull || bytes > WAITING_BYTES_MAX) {
            isUrgent = true;
        }
        status.changed().set();
        snapshotOffset = snapshot.offset();
    }

    private boolean isReplacedBy(long offset, long newer) {
        return isInner(offset) && rangeOf(offset) == rangeOf(newer);
    }

    private boolean isInner(long offset) {
        return segmentOf(offset).baseOffset() != offset;
    }

    private int rangeOf(long offset) {
        return segmentOf(offset).bytesBelow(offset) / RANGE_BYTES;
    }

    private Segment segmentOf(long offset) {
        final LogView view = segments.view();
        return view.segment(view.floor(offset));
    }

    /**
     * Writes the pending snapshots, unless they can wait for the next flush. They can if the last one written is not
     * below the flushed offset, because a restart reads the records after that offset in any case.
     */
    public synchronized void writeNeeded(long flushedOffset) throws IOException {
        if (isUrgent || writtenOffset < flushedOffset) {
            writePending();
        }
    }

    /** Writes the pending snapshots. */
    public synchronized void writePending() throws IOException {
        isUrgent = false;
        if (pending.isEmpty()) {
            return;
        }
        for (final ProducerSnapshot snapshot : List.copyOf(pending.values())) {
            pending.remove(snapshot.offset());
            write(snapshot);
        }
    }

    /**
     * Looks for snapshots, including pending ones.
     *
     * @param aboveOffset minimum offset, exclusive
     * @param upToOffset largest offset, inclusive
     * @return offsets, the largest first; empty when the directory cannot be read
     */
    public synchronized List<Long> between(long aboveOffset, long upToOffset) {
        try {
            return list(aboveOffset, upToOffset);
        } catch (final IOException e) {
            // Snapshots are optional; other operations report an unreadable directory.
            return List.of();
        }
    }

    private List<Long> list(long aboveOffset, long upToOffset) throws IOException {
        // The owner changes them meanwhile, and the bulk copy of a TreeSet relies on a constant size.
        final NavigableSet<Long> offsets = new TreeSet<>();
        pending.forEach((offset, snapshot) -> offsets.add(offset));
        boolean isAny = false;

        for (final Path path : context.files().fileSystem().list(context.files().directory())) {
            final long offset = LogFile.SNAPSHOT.offsetOf(path.getFileName().toString());
            isAny |= offset >= 0;
            offsets.add(offset);
        }
        mayHaveSnapshots = isAny;
        offsets.removeIf(offset -> offset <= aboveOffset || offset > upToOffset);
        return List.copyOf(offsets.descendingSet());
    }

    /**
     * Reads a snapshot.
     *
     * @return null when it is missing, cannot be read or is corrupt
     */
    public @Nullable ProducerSnapshot read(long offset) {
        final ProducerSnapshot unwritten = pending.get(offset);
        final ByteBuffer content = unwritten != null
                ? unwritten.encode()
                : context.files().readDerived(offset, LogFile.SNAPSHOT, BYTES_MAX);
        return content == null ? null : ProducerSnapshot.decode(offset, content);
    }

    private void write(ProducerSnapshot snapshot) throws IOException {
        if (writtenOffset >= 0 && isInner(snapshot.offset()) && isReplacedBy(writtenOffset, snapshot.offset())) {
            // The usual case, which needs no listing of the directory.
            delete(writtenOffset);
        } else {
            deleteSurplusBelow(snapshot.offset());
        }
        writtenOffset = snapshot.offset();
        mayHaveSnapshots = true;
        try {
            context.files().writeDerived(snapshot.offset(), LogFile.SNAPSHOT, snapshot.encode());
        } catch (final NoSpaceException | NoDescriptorException e) {
            // Snapshots are optional, and a partial file fails its checksum.
        }
    }

    private void deleteSurplusBelow(long newest) throws IOException {
        final List<Long> older = between(-1, newest - 1);
        int inner = 1;
        for (final long offset : older) {
            if ((offset == older.get(0) && isReplacedBy(offset, newest)) || (isInner(offset) && ++inner > INNER_MAX)) {
                delete(offset);
            }
        }
    }

    synchronized void truncateTo(long endOffset) throws IOException {
        pending.tailMap(endOffset, false).clear();
        writtenOffset = BatchDescriptor.NO_OFFSET;
        dueBytes = IndexCheckpoint.stepBytes(0);
        snapshotOffset = BatchDescriptor.NO_OFFSET;
        for (final long offset : list(endOffset, Long.MAX_VALUE)) {
            delete(offset);
        }
    }

    /** Deletes snapshots beyond the recovered log end. One that cannot be deleted fails verification later. */
    public void forgetAbove(long endOffset) {
        try {
            truncateTo(endOffset);
        } catch (final IOException e) {
            // A stale snapshot is rejected when it is verified.
        }
    }

    /** Deletes snapshots that can no longer be verified because the preceding batch was deleted. */
    public synchronized void startAt(long startOffset) throws IOException {
        if (!mayHaveSnapshots) {
            // Avoid listing the directory; most logs have no idempotent producers.
            return;
        }
        for (final long offset : between(-1, startOffset)) {
            delete(offset);
        }
    }

    /**
     * Deletes the snapshots whose proof a rewrite of this range can invalidate, and returns the one at its end if it is
     * valid.
     */
    @Nullable
    public synchronized ProducerSnapshot takeForRewrite(long baseOffset, long endOffset) throws IOException {
        if (!mayHaveSnapshots) {
            return null;
        }
        final ProducerSnapshot snapshot = read(endOffset);
        final boolean isValid = snapshot != null && snapshot.encode().equals(withCurrentProof(snapshot));
        for (final long offset : list(baseOffset, endOffset)) {
            delete(offset);
        }
        return isValid ? snapshot : null;
    }

    public synchronized void writeWithNewProof(ProducerSnapshot snapshot) throws IOException {
        final ByteBuffer content = withCurrentProof(snapshot);
        if (content != null) {
            context.files().writeDerived(snapshot.offset(), LogFile.SNAPSHOT, content);
        }
    }

    /** Encodes a snapshot with the proof of the batch that now precedes it, or returns null if there is none. */
    private @Nullable ByteBuffer withCurrentProof(ProducerSnapshot snapshot) {
        final long offset = snapshot.offset();
        try (SliceLease slice = new SliceLease()) {
            if (offset <= segments.view().startOffset() || !reader.read(offset - 1, 1, offset, slice)) {
                return null;
            }
            final ProducerSnapshot.Builder builder = new ProducerSnapshot.Builder();
            snapshot.forEach(builder);
            final int checksum = slice.buffer().getInt(slice.index() + BatchDescriptor.CRC, BIG_ENDIAN);
            return builder.build(offset, BatchDescriptor.leaderEpoch(slice.buffer(), slice.index()), checksum)
                    .encode();
        }
    }

    private void delete(long offset) throws IOException {
        final FileSystem fileSystem = context.files().fileSystem();
        pending.remove(offset);
        fileSystem.delete(context.files().path(offset, LogFile.SNAPSHOT));
    }
}
