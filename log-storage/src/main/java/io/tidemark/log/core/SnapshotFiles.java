package io.tidemark.log.core;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.SegmentFileName;
import io.tidemark.log.segment.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code .snapshot} files of a log: one for the beginning of each segment, and one for the end that the log had
 * when it was closed. They are not flushed. Under the flush lock.
 */
public final class SnapshotFiles {
    /** Largest file that is read: all batches of the producers that a table holds need less than 4 MiB. */
    private static final int BYTES_MAX = 16 << 20;

    private final LogState state;

    public SnapshotFiles(LogState state) {
        this.state = state;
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

        for (final Path path : state.files().fileSystem().list(state.files().directory())) {
            final long offset = SegmentFileName.baseOffset(path.getFileName().toString(), SegmentFileName.SNAPSHOT);
            isAny |= offset >= 0;
            if (offset > aboveOffset && offset <= upToOffset) {
                offsets.add(offset);
            }
        }

        state.setMayHaveSnapshots(isAny);
        offsets.sort(Comparator.reverseOrder());
        return offsets;
    }

    /**
     * Reads a snapshot.
     *
     * @return null when it is missing, cannot be read or is corrupt
     */
    public @Nullable ProducerSnapshot read(long offset) {
        final ByteBuffer content = state.files().readDerived(offset, SegmentFileName.SNAPSHOT, BYTES_MAX);
        return content == null ? null : ProducerSnapshot.decode(offset, content);
    }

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
        } catch (final NoSpaceException | NoDescriptorException e) {
            // Snapshots are optional, and a partial file fails its checksum.
        }
    }

    void truncateTo(long endOffset) throws IOException {
        state.setPendingSnapshot(null);
        state.setSnapshotOffset(Log.NO_OFFSET);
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
    void startAt(long startOffset) throws IOException {
        if (!state.mayHaveSnapshots()) {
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
    ProducerSnapshot takeForRewrite(long baseOffset, long endOffset) throws IOException {
        if (!state.mayHaveSnapshots()) {
            return null;
        }
        final ProducerSnapshot snapshot = read(endOffset);
        final boolean isValid = snapshot != null && snapshot.encode().equals(withCurrentProof(snapshot));
        for (final long offset : list(baseOffset, endOffset)) {
            delete(offset);
        }
        return isValid ? snapshot : null;
    }

    void writeWithNewProof(ProducerSnapshot snapshot) throws IOException {
        final ByteBuffer content = withCurrentProof(snapshot);
        if (content != null) {
            state.files().writeDerived(snapshot.offset(), SegmentFileName.SNAPSHOT, content);
        }
    }

    /** Encodes a snapshot with the proof of the batch that now precedes it, or returns null if there is none. */
    private @Nullable ByteBuffer withCurrentProof(ProducerSnapshot snapshot) {
        final long offset = snapshot.offset();
        try (LogSlice slice = new LogSlice()) {
            if (offset <= state.view().startOffset() || !new LogReader(state).read(offset - 1, 1, offset, slice)) {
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
        final FileSystem fileSystem = state.files().fileSystem();
        fileSystem.delete(state.files().path(offset, SegmentFileName.SNAPSHOT));
    }
}
