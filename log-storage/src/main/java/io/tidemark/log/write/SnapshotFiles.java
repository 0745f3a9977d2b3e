package io.tidemark.log.write;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The {@code .snapshot} files of a log: one for the beginning of each segment, and one for the end that the log had
 * when it was closed. They are not flushed. Under the flush lock.
 */
public final class SnapshotFiles {
    /** Largest file that is read: all batches of the producers that a table holds need less than 4 MiB. */
    private static final int BYTES_MAX = 16 << 20;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogReader reader;
    /** A snapshot of the producers that is to be written; null when there is none. */
    private final AtomicReference<@Nullable ProducerSnapshot> pendingSnapshot = new AtomicReference<>();
    /** Offset of the newest snapshot read, scheduled or written, or {@code NO_OFFSET}. */
    private volatile long snapshotOffset = BatchDescriptor.NO_OFFSET;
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

    /** Replaces the snapshot that is to be written. Needs no lock. */
    public void schedule(ProducerSnapshot snapshot) {
        pendingSnapshot.set(snapshot);
        status.changed().set();
        snapshotOffset = snapshot.offset();
    }

    /** Writes the pending snapshot, if any. Takes the flush lock itself. */
    public int writePending() throws IOException {
        if (pendingSnapshot.get() == null) {
            return 0;
        }
        synchronized (status.flushLock()) {
            // Taken under the lock, because a truncation discards the pending snapshot.
            final ProducerSnapshot snapshot = pendingSnapshot.getAndSet(null);
            if (snapshot == null) {
                return 0;
            }
            write(snapshot);
            return 1;
        }
    }

    /**
     * Looks for snapshots.
     *
     * @param aboveOffset minimum offset, exclusive
     * @param upToOffset largest offset, inclusive
     * @return offsets, the largest first; empty when the directory cannot be read
     */
    public List<Long> between(long aboveOffset, long upToOffset) {
        try {
            return list(aboveOffset, upToOffset);
        } catch (final IOException e) {
            // Snapshots are optional; other operations report an unreadable directory.
            return List.of();
        }
    }

    private List<Long> list(long aboveOffset, long upToOffset) throws IOException {
        final List<Long> offsets = new ArrayList<>();
        boolean isAny = false;

        for (final Path path : context.files().fileSystem().list(context.files().directory())) {
            final long offset = LogFile.SNAPSHOT.offsetOf(path.getFileName().toString());
            isAny |= offset >= 0;
            if (offset > aboveOffset && offset <= upToOffset) {
                offsets.add(offset);
            }
        }

        mayHaveSnapshots = isAny;
        offsets.sort(Comparator.reverseOrder());
        return offsets;
    }

    /**
     * Reads a snapshot.
     *
     * @return null when it is missing, cannot be read or is corrupt
     */
    public @Nullable ProducerSnapshot read(long offset) {
        final ByteBuffer content = context.files().readDerived(offset, LogFile.SNAPSHOT, BYTES_MAX);
        return content == null ? null : ProducerSnapshot.decode(offset, content);
    }

    private void write(ProducerSnapshot snapshot) throws IOException {
        final LogView view = segments.view();
        for (final long offset : between(-1, Long.MAX_VALUE)) {
            if (offset != snapshot.offset() && view.segment(view.floor(offset)).baseOffset() != offset) {
                delete(offset);
            }
        }
        mayHaveSnapshots = true;
        try {
            context.files().writeDerived(snapshot.offset(), LogFile.SNAPSHOT, snapshot.encode());
        } catch (final NoSpaceException | NoDescriptorException e) {
            // Snapshots are optional, and a partial file fails its checksum.
        }
    }

    void truncateTo(long endOffset) throws IOException {
        pendingSnapshot.set(null);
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
    public void startAt(long startOffset) throws IOException {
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
    public ProducerSnapshot takeForRewrite(long baseOffset, long endOffset) throws IOException {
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

    public void writeWithNewProof(ProducerSnapshot snapshot) throws IOException {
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
        fileSystem.delete(context.files().path(offset, LogFile.SNAPSHOT));
    }
}
