package io.tidemark.log.checkpoint;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Loads the leader epoch checkpoint and verifies the batches on both sides of each epoch boundary. Epochs never
 * decrease, so this verifies all batches in between. On a mismatch the history is rebuilt from the headers. Epochs
 * without records are omitted, because a restarted process never resumes an epoch.
 */
public final class EpochHistory {

    private final SegmentDirectory logDir;
    private final Path path;
    private long foundBase;
    private int foundEpoch;

    public EpochHistory(SegmentDirectory logDir) {
        this.logDir = logDir;
        this.path = LogFile.LEADER_EPOCHS.in(logDir.directory());
    }

    /** Returns null if the file is missing, unreadable or invalid. */
    public @Nullable LeaderEpochs load() {
        try {
            final String text = SmallFile.read(logDir.fileSystem(), path);
            return text == null ? null : LeaderEpochs.parse(text);
        } catch (final IOException e) {
            // Derived from the batches: rebuilt below when it cannot be read.
            return null;
        }
    }

    /** Replaces the file durably. */
    public void store(LeaderEpochs epochs) throws IOException {
        SmallFile.replace(logDir.fileSystem(), path, epochs.encode());
    }

    /** Like {@link #store}, but a power failure may bring the previous file back, which the next open then rebuilds. */
    public void storeUnsynced(LeaderEpochs epochs) throws IOException {
        SmallFile.prepare(logDir.fileSystem(), path, epochs.encode());
        SmallFile.rename(logDir.fileSystem(), path);
    }

    public boolean matchesLog(LogView view, LeaderEpochs epochs) {
        final long end = view.endOffset();
        final int withRecords = epochs.count();
        if (withRecords > 0 && epochs.startOffset(withRecords - 1) >= end) {
            return false;
        }
        if (!find(view, view.startOffset())) {
            // When all records were deleted, the last batch may still be there and has the only epoch that is left.
            return withRecords == 0
                    ? !find(view, end - 1)
                    : withRecords == 1 && find(view, end - 1) && foundEpoch == epochs.epoch(0);
        }
        if (withRecords == 0 || epochs.startOffset(0) > foundBase || foundEpoch != epochs.epoch(0)) {
            return false;
        }
        for (int i = 1; i < withRecords; i++) {
            final long start = epochs.startOffset(i);
            if (!find(view, start) || foundBase != start || foundEpoch != epochs.epoch(i)) {
                return false;
            }
            // A gap has no preceding batch to check.
            if (!find(view, start - 1) || (foundBase != start && foundEpoch != epochs.epoch(i - 1))) {
                return false;
            }
        }
        return !find(view, end - 1) || foundEpoch == epochs.epoch(withRecords - 1);
    }

    private boolean find(LogView view, long offset) {
        for (int i = view.floor(offset); i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            final int size = segment.size();
            final MappedFile mapping = size == 0 ? null : segment.acquire();
            if (mapping != null) {
                try {
                    final int edge = logDir.edgeOf(segment, mapping.contents(), offset);
                    final int at = edge >= 0 ? edge : segment.positionOf(mapping.contents(), offset, size);
                    if (at < size) {
                        foundBase = BatchDescriptor.baseOffset(mapping.contents(), at);
                        foundEpoch = BatchDescriptor.leaderEpoch(mapping.contents(), at);
                        return true;
                    }
                } finally {
                    mapping.release();
                }
            }
        }
        return false;
    }

    public LeaderEpochs rebuild(LogView view) throws IOException {
        LeaderEpochs epochs = LeaderEpochs.EMPTY;
        for (int i = 0; i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            try (FileHandle file = logDir.fileSystem().open(segment.path(), OpenMode.READ)) {
                final BatchScanner scanner = new BatchScanner(file, 0, segment.size(), false);
                while (scanner.next()) {
                    epochs = epochs.with(scanner.leaderEpoch(), scanner.baseOffset());
                }
            }
        }
        return epochs.startingAt(view.startOffset());
    }
}
