package io.tidemark.log.readonly;

import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.readonly.BatchLocator.Seen;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.OrderedScanner;
import io.tidemark.log.segment.UnsupportedBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Copies valid batches from one segment file to the heap. Keeps no file open between calls. Thread-safe. */
final class SegmentReader {
    static final int READ_BYTES = 256 << 10;

    /** A scan remembers a batch in each of so many parts of a file, because the active segment has no index. */
    private static final int REMEMBERED_PARTS = 2048;

    /**
     * The result of a read.
     *
     * @param batches whole batches; empty if the segment has none for the offset
     * @param endOffset the offset after the last valid batch that was scanned
     * @param defect what stopped the scan before the end of the file; normal at the end of an active segment
     * @param isCorrupt whether the defect cannot be a write in progress
     */
    record Result(
            DirectBuffer batches, long endOffset, @Nullable String defect, boolean isCorrupt) {
        Result(DirectBuffer batches, long endOffset) {
            this(batches, endOffset, null, false);
        }
    }

    private final FileSystem fileSystem;
    private final Path directory;
    private final LogFiles files;
    private final BatchLocator locator;

    SegmentReader(FileSystem fileSystem, LogFiles files, BatchLocator locator) {
        this.fileSystem = fileSystem;
        this.files = files;
        directory = files.directory();
        this.locator = locator;
    }

    /** Reads from the first batch that ends above the offset. An IOException may be due to a concurrent change. */
    Result read(long base, long nextBase, long offset) throws IOException {
        return read(base, nextBase, offset, Integer.MAX_VALUE);
    }

    /** The same, but stops at the batch that completes a number of records. */
    Result read(long base, long nextBase, long offset, int records) throws IOException {
        // Read first, because the marker is removed after the file is trimmed.
        final Path markerPath = directory.resolve(LogFile.TRUNCATED.nameAt(base));
        final TruncationMarker marker =
                files.isStale(markerPath) ? null : TruncationMarker.read(fileSystem, markerPath);
        final Path path = directory.resolve(LogFile.SEGMENT.nameAt(base));
        try (FileHandle file = fileSystem.open(path, FileSystem.OpenMode.READ)) {
            final int limit = (int) Math.min(file.size(), marker == null ? Integer.MAX_VALUE : marker.sizeBytes());
            final BatchLocator.Start start = locator.find(file, base, nextBase, limit, offset);
            final List<Seen> found = new ArrayList<>();
            // A merged file overlaps the segments that it replaces, until they are deleted in ascending order.
            final Path merge = directory.resolve(LogFile.MERGE.nameAt(base));
            final boolean isMerging = nextBase != Long.MAX_VALUE && fileSystem.exists(merge) && !files.isStale(merge);
            final long endOffset = isMerging ? Long.MAX_VALUE : nextBase;
            final GapCheck gaps = new GapCheck(base, limit, endOffset);
            final ByteBuffer window = ByteBuffer.allocate(BatchLocator.FIRST_READ_BYTES);
            final OrderedScanner scanner = new OrderedScanner(
                    new BatchScanner(file, start.position(), limit, true, window), start.offset(), endOffset, gaps);
            scan(scanner, offset, records, limit, found);
            // Above the recovery point, only unused bytes or a write in progress can follow.
            while (found.isEmpty()
                    && scanner.nextOffset() < offset
                    && (nextBase != Long.MAX_VALUE || scanner.nextOffset() < files.recoveryPoint())
                    && scanner.skipCorruptionBelow(offset)) {
                scan(scanner, offset, records, limit, found);
            }
            if (!found.isEmpty()) {
                return new Result(copy(file, path, found), scanner.nextOffset());
            }
            final BatchScanner last = scanner.batch();
            final boolean isCorrupt =
                    scanner.isOutOfOrder() && !last.isUnfinished(last.position(), scanner.nextOffset());
            final String defect = defect(scanner, file, path, limit);
            return new Result(Buffers.empty(), scanner.nextOffset(), defect, isCorrupt);
        }
    }

    /** Checks a batch after a gap against the next segment or, in the last segment, the recovery point. */
    private final class GapCheck implements OrderedScanner.GapRule {
        private final long base;
        private final int limit;
        private final long nextBase;
        private long flushed = -1;

        GapCheck(long base, int limit, long nextBase) {
            this.base = base;
            this.limit = limit;
            this.nextBase = nextBase;
        }

        @Override
        public boolean allows(BatchScanner batch, long expected) throws IOException {
            final long end = batch.lastOffset() + 1;
            if (!files.mayHaveGaps()) {
                return false;
            }
            if (nextBase != Long.MAX_VALUE) {
                return batch.position() + batch.sizeInBytes() < limit
                        || end == nextBase
                        || files.isLegalGap(base, nextBase);
            }
            if (flushed < 0) {
                flushed = files.recoveryPoint();
            }
            return flushed <= expected || flushed >= end;
        }
    }

    /** Whether the segment is known to end at the offset. Reads two batch headers at most. */
    boolean endsAt(long base, long offset) throws IOException {
        final Path path = directory.resolve(LogFile.SEGMENT.nameAt(base));
        try (FileHandle file = fileSystem.open(path, FileSystem.OpenMode.READ)) {
            final BatchLocator.Start start = locator.fromMemory(file, base, file.size(), offset);
            final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
            file.read(length, start.position() + Long.BYTES);
            return start.offset() == offset && length.getInt(0) == 0 && !files.exists(base, LogFile.TRUNCATED.text());
        }
    }

    private void scan(OrderedScanner scanner, long offset, int records, int limit, List<Seen> found)
            throws IOException {
        final int interval = Math.max(BatchLocator.FIRST_READ_BYTES, limit / REMEMBERED_PARTS);
        long bytes = 0;
        long count = 0;
        Seen last = null;
        while (bytes < READ_BYTES && count < records && scanner.next()) {
            last = Seen.of(scanner.batch());
            if (last.nextOffset() > offset) {
                found.add(last);
                bytes += last.size();
                count += Math.min(scanner.batch().recordCount(), last.nextOffset() - offset);
            }
            if (found.size() == 1 || last.position() / interval != last.end() / interval) {
                locator.remember(last);
            }
        }
        if (last != null) {
            locator.remember(last);
        }
    }

    private static @Nullable String defect(OrderedScanner scanner, FileHandle file, Path path, int limit)
            throws IOException {
        if (scanner.isAtLimit()) {
            return null;
        }
        final long position = scanner.batch().position();
        final UnsupportedBatch unsupported = scanner.batch().defect() == BatchDefect.BAD_MAGIC
                ? UnsupportedBatch.at(file, path, position, limit)
                : null;
        if (unsupported != null && unsupported.isChecksummed()) {
            throw unsupported.toException();
        }
        return "file=" + path + ", position=" + position + ", problem=" + scanner.problem();
    }

    /** Allocates only for batches whose checksum matched, so a corrupt length cannot exhaust the heap. */
    private static DirectBuffer copy(FileHandle file, Path path, List<Seen> batches) throws IOException {
        final long from = batches.get(0).position();
        final ByteBuffer bytes =
                ByteBuffer.allocate((int) (batches.get(batches.size() - 1).end() - from));
        file.read(bytes, from);
        final CRC32C crc = new CRC32C();
        for (final Seen batch : batches) {
            final int at = (int) (batch.position() - from);
            crc.reset();
            crc.update(bytes.array(), at + BatchDescriptor.ATTRIBUTES, batch.size() - BatchDescriptor.ATTRIBUTES);
            if (!batch.matches(bytes, at) || (int) crc.getValue() != batch.checksum()) {
                throw new IOException("segment changed during the read: file=" + path);
            }
        }
        return Buffers.wrap(bytes.array());
    }
}
