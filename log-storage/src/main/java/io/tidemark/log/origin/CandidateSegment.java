package io.tidemark.log.origin;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.checkpoint.SegmentVersions;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A segment file that may be current or stale. Its end is read when it is first needed. Not thread-safe. */
final class CandidateSegment {
    /**
     * What the file holds.
     *
     * @param offset the end of its valid batches
     * @param soundBelow a segment with a lower base overlaps it even if its last base offset is corrupt
     * @param isWhole whether nothing but zeros follows those batches
     */
    record End(long offset, long soundBelow, boolean isWhole, boolean hasZeroTail) {}

    final long base;
    final long size;
    /** Whether its truncation marker applies, if it has one. */
    final boolean mayBeCut;

    private final SegmentDirectory logDir;
    private final Path path;
    private final long nextBase;
    private @Nullable End end;

    CandidateSegment(SegmentDirectory logDir, Path path, long base, long nextBase, boolean mayBeCut)
            throws IOException {
        this.logDir = logDir;
        this.path = path;
        this.base = base;
        this.nextBase = nextBase;
        this.mayBeCut = mayBeCut;
        this.size = logDir.fileSystem().sizeOf(path);
    }

    /** Returns the end of the whole file. Without a summary, it is read if {@code isThorough}. */
    End end(boolean isThorough) throws IOException {
        End found = end;
        if (found == null) {
            final long summarized = size == 0 || size > Integer.MAX_VALUE ? -1 : logDir.summarizedEnd(base, (int) size);
            if (summarized >= 0) {
                // The summary's checksum covers the last offset.
                found = new End(summarized, summarized, true, false);
            } else {
                found = isThorough ? scan() : new End(nextBase, 0, false, false);
            }
            end = found;
        }
        return found;
    }

    /** The same after the cut of its truncation marker. */
    End liveEnd(boolean isThorough) throws IOException {
        final TruncationMarker cut = cut();
        return cut == null ? end(isThorough) : new End(cut.endOffset(), cut.endOffset(), false, false);
    }

    long liveSize() throws IOException {
        final TruncationMarker cut = cut();
        return cut == null ? size : cut.sizeBytes();
    }

    private @Nullable TruncationMarker cut() throws IOException {
        try {
            final TruncationMarker marker =
                    mayBeCut ? TruncationMarker.read(logDir.fileSystem(), logDir.path(base, LogFile.TRUNCATED)) : null;
            return marker != null && marker.sizeBytes() < size ? marker : null;
        } catch (final CorruptLogException reportedByRecovery) {
            return null;
        }
    }

    /** Whether compaction has recorded this file with this end, so that a gap before its last batch is true. */
    private boolean isCompactedUpTo(long endOffset) throws IOException {
        final SegmentVersions.Key key = new SegmentVersions.Key(base, endOffset, (int) size);
        return CleanerCheckpoint.read(logDir, 0).segments().of(key).isListed();
    }

    private End scan() throws IOException {
        try (FileHandle handle = logDir.fileSystem().open(path, OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(handle, 0, size, true);
            long offset = base;
            long soundBelow = base;
            while (scanner.next() && scanner.baseOffset() >= offset) {
                // Wherever this batch belongs, it starts after the one before it.
                soundBelow = offset + (scanner.lastOffset() + 1 - scanner.baseOffset());
                offset = scanner.lastOffset() + 1;
            }
            final long position = scanner.position();
            if (soundBelow < offset && isCompactedUpTo(offset)) {
                soundBelow = offset;
            }
            final boolean hasZeroTail = position < size && scanner.isZeroFrom(position);
            return new End(offset, soundBelow, position == size || hasZeroTail, hasZeroTail);
        }
    }
}
