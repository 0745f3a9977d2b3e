package io.tidemark.log.core;

import io.tidemark.log.Log;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.recovery.ProducerSnapshot;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.SegmentFileName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code .snapshot} files of a log: one for the beginning of each segment, and one for the end that the log had
 * when it was closed. They are not forced. Under the flush lock.
 */
public final class SnapshotFiles {
    /** Largest file that is read: all batches of the producers that a table holds need less than 4 MiB. */
    private static final int BYTES_MAX = 16 << 20;

    private final LogState state;

    /**
     * The snapshots of a log.
     *
     * @param state of the log
     */
    public SnapshotFiles(LogState state) {
        this.state = state;
    }

    /**
     * Looks for snapshots.
     *
     * @param aboveOffset least offset, exclusive
     * @param upToOffset greatest offset, inclusive
     * @return offsets, the greatest first; empty when the folder cannot be read
     */
    public List<Long> between(long aboveOffset, long upToOffset) {
        final List<Long> offsets = new ArrayList<>();
        boolean isAny = false;
        try {
            for (final Path path : state.files().fileSystem().list(state.files().directory())) {
                final long offset =
                        SegmentFileName.baseOffset(path.getFileName().toString(), SegmentFileName.SNAPSHOT);
                isAny |= offset >= 0;
                if (offset > aboveOffset && offset <= upToOffset) {
                    offsets.add(offset);
                }
            }
        } catch (final IOException e) {
            // They are hints; who needs the folder will tell.
            return List.of();
        }
        state.setMayHaveSnapshots(isAny);
        offsets.sort(Comparator.reverseOrder());
        return offsets;
    }

    /**
     * Reads a snapshot.
     *
     * @param offset that it stands for
     * @return null when it is not there, cannot be read or is damaged
     */
    public @Nullable ProducerSnapshot read(long offset) {
        final ByteBuffer content = state.files().readDerived(offset, SegmentFileName.SNAPSHOT, BYTES_MAX);
        return content == null ? null : ProducerSnapshot.decode(offset, content);
    }

    /**
     * Writes a snapshot, and deletes those that stand for neither it nor the beginning of a segment.
     *
     * @param snapshot to write; nothing happens when the disk is full
     * @throws IOException when it cannot be written
     */
    public void write(ProducerSnapshot snapshot) throws IOException {
        final LogView view = state.view();
        for (final long offset : between(-1, Long.MAX_VALUE)) {
            if (offset != snapshot.offset() && view.segment(view.floor(offset)).baseOffset() != offset) {
                delete(offset);
            }
        }
        state.setMayHaveSnapshots(true);
        try {
            state.files().writeDerived(snapshot.offset(), SegmentFileName.SNAPSHOT, snapshot.encode());
        } catch (final NoSpaceException e) {
            // Records need the space more. What was written of it does not pass for a snapshot.
        }
    }

    /**
     * Deletes the snapshots of what a truncation takes away.
     *
     * @param endOffset the new end of the log
     * @throws IOException when one cannot be deleted
     */
    void truncateTo(long endOffset) throws IOException {
        state.setPendingSnapshot(null);
        state.setSnapshotOffset(Log.NO_OFFSET);
        for (final long offset : between(endOffset, Long.MAX_VALUE)) {
            delete(offset);
        }
    }

    /**
     * Deletes the snapshots of what a crash took away. One that cannot be deleted proves nothing when the log has
     * grown.
     *
     * @param endOffset the end of the log
     */
    public void forgetAbove(long endOffset) {
        try {
            truncateTo(endOffset);
        } catch (final IOException e) {
            // A hint is left, and will be looked at as closely as every other.
        }
    }

    /**
     * Deletes the snapshots that nothing proves any more, since the batch in front of them is deleted.
     *
     * @param startOffset the new start of the log
     * @throws IOException when one cannot be deleted
     */
    void startAt(long startOffset) throws IOException {
        if (!state.mayHaveSnapshots()) {
            // Most logs have no idempotent producers, and listing the folder for each segment deleted is for nothing.
            return;
        }
        for (final long offset : between(-1, startOffset)) {
            delete(offset);
        }
    }

    private void delete(long offset) throws IOException {
        final FileSystem fileSystem = state.files().fileSystem();
        fileSystem.delete(state.files().path(offset, SegmentFileName.SNAPSHOT));
    }
}
