package io.tidemark.log.origin;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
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
    private final SegmentDirectory logDir;
    private final Path path;
    private final long nextBase;
    private @Nullable End end;

    CandidateSegment(SegmentDirectory logDir, Path path, long base, long nextBase) throws IOException {
        this.logDir = logDir;
        this.path = path;
        this.base = base;
        this.nextBase = nextBase;
        this.size = logDir.fileSystem().sizeOf(path);
    }

    /** Without a summary, the file is read if {@code isThorough}, and is otherwise taken to reach the next one. */
    End end(boolean isThorough) throws IOException {
        End found = end;
        if (found == null) {
            final long summarized = size == 0 || size > Integer.MAX_VALUE ? -1 : logDir.summarizedEnd(base, (int) size);
            if (summarized >= 0) {
                // The summary's checksum covers the last offset.
                found = new End(summarized, summarized, true, false);
            } else if (isThorough) {
                found = scan(0);
            }
            if (found == null) {
                found = new End(nextBase, 0, false, false);
            }
            end = found;
        }
        return found;
    }

    boolean hasBatchAcross(long position) throws IOException {
        return scan(position) == null;
    }

    /** Reads the valid batches. Returns null if one of them lies across the position {@code boundary}. */
    private @Nullable End scan(long boundary) throws IOException {
        try (FileHandle handle = logDir.fileSystem().open(path, OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(handle, 0, size, true);
            long offset = base;
            long soundBelow = base;
            while (scanner.next() && scanner.baseOffset() >= offset) {
                if (scanner.position() < boundary && boundary < scanner.position() + scanner.sizeInBytes()) {
                    return null;
                }
                // Wherever this batch belongs, it starts after the one before it.
                soundBelow = offset + (scanner.lastOffset() + 1 - scanner.baseOffset());
                offset = scanner.lastOffset() + 1;
            }
            final long position = scanner.position();
            final boolean hasZeroTail = position < size && scanner.isZeroFrom(position);
            return new End(offset, soundBelow, position == size || hasZeroTail, hasZeroTail);
        }
    }
}
