package io.tidemark.log.backup;

import io.tidemark.log.StorageException;
import io.tidemark.log.backup.BackupDirectory.End;
import io.tidemark.log.backup.SegmentCopier.Point;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.TruncationHistory;
import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.HardLinks;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.readonly.LogCapture;
import io.tidemark.log.readonly.LogCapture.SegmentFile;
import io.tidemark.log.segment.BatchScanner;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Prepares the segments of a backup without changing what it holds. New segments get temporary names. The last segment
 * is continued in place, behind a truncation marker that hides the new bytes. A segment that has further hard links is
 * replaced with a copy before it changes. Not thread-safe.
 */
final class SegmentUpdate {
    /**
     * The copy of one segment.
     *
     * @param file a temporary file, or the segment of the previous backup
     * @param nextBase the base offset of its successor when it was copied
     * @param generation that of the log's truncations when it was copied
     */
    record Part(Path file, Point end, long nextBase, long modifiedMs, long generation) {
        boolean isStaged() {
            return LogFile.UNFINISHED.matches(file.toString());
        }
    }

    private record Batch(long baseOffset, long maxTimestamp, int checksum) {
        /** Compaction splits a batch that it cannot compress as well as its producer did. */
        boolean mayBePartOf(Batch whole) {
            return baseOffset > whole.baseOffset && maxTimestamp <= whole.maxTimestamp;
        }
    }

    private final FileSystem fileSystem;
    private final Path directory;
    private final End previous;
    private final SegmentCopier copier;
    /** The truncations that the log had at the previous backup. */
    private final TruncationHistory heldTruncations;

    private final boolean isUnfinished;
    private final NavigableMap<Long, Part> held = new TreeMap<>();
    /** The temporary files of earlier captures. */
    private final Map<Long, Part> staged = new HashMap<>();

    SegmentUpdate(FileSystem fileSystem, Path directory, End previous, SegmentCopier copier) throws IOException {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.previous = previous;
        this.copier = copier;
        heldTruncations = TruncationHistory.read(fileSystem, directory);
        isUnfinished = fileSystem.exists(LogFile.RESTORING.in(directory));
        final List<Path> files = fileSystem.list(directory);
        long nextBase = SegmentCopier.NO_NEXT;
        for (int i = files.size() - 1; i >= 0; i--) {
            final Path file = files.get(i);
            final long base = LogFile.SEGMENT.offsetOf(file.getFileName().toString());
            if (base >= 0) {
                final Point end = held.isEmpty() ? endOfLast(file, base) : new Point(sizeOf(file, base), nextBase);
                held.put(base, new Part(file, end, nextBase, fileSystem.lastModifiedMs(file), previous.generation()));
                nextBase = base;
            }
        }
    }

    private Path markerOf(long base) {
        return directory.resolve(LogFile.TRUNCATED.nameAt(base));
    }

    private int sizeOf(Path file, long base) throws IOException {
        final TruncationMarker marker = TruncationMarker.read(fileSystem, markerOf(base));
        return (int) Math.min(fileSystem.sizeOf(file), marker == null ? Integer.MAX_VALUE : marker.sizeBytes());
    }

    private Point endOfLast(Path file, long base) throws IOException {
        final int size = sizeOf(file, base);
        if (base == previous.lastBase() && size == previous.lastSizeBytes() && !isUnfinished) {
            return new Point(size, previous.offset());
        }
        try (FileHandle handle = fileSystem.open(file, OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(handle, 0, size, true);
            long end = base;
            while (scanner.next() && scanner.baseOffset() >= end) {
                end = scanner.lastOffset() + 1;
            }
            return new Point((int) scanner.position(), end);
        }
    }

    /** Returns the segments of the previous backup by their base offsets. */
    NavigableMap<Long, Part> held() {
        return held;
    }

    /** Returns the durable copies of a capture's segments by their base offsets. There is at least one. */
    NavigableMap<Long, Part> copy(LogCapture log) throws IOException {
        final NavigableMap<Long, Part> parts = new TreeMap<>();
        final List<SegmentFile> segments = log.segments();
        long end = log.startOffset();
        for (int i = 0; i < segments.size(); i++) {
            final long nextBase = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : SegmentCopier.NO_NEXT;
            try (SegmentFile segment = segments.get(i)) {
                if (parts.isEmpty() && segment.baseOffset() > end) {
                    throw SegmentCopier.corrupt(segment.path(), 0, end, "the segment before this one is missing");
                }
                if (nextBase > end) {
                    final Part part = update(log, segment, nextBase);
                    parts.put(segment.baseOffset(), part);
                    end = Math.max(end, part.end().offset());
                }
            }
        }
        if (end < log.flushedOffset()) {
            throw SegmentCopier.corrupt(log.directory(), 0, end, "the records from this offset on are missing");
        }
        if (parts.isEmpty() || parts.lastEntry().getValue().end().offset() < end) {
            // All records were deleted, and the writer has yet to create the segment for the next one.
            try (Writer writer = new Writer(log, end, null)) {
                return new TreeMap<>(Map.of(end, writer.finish(new Point(0, end), SegmentCopier.NO_NEXT, 0)));
            }
        }
        return parts;
    }

    private Part update(LogCapture log, SegmentFile segment, long nextBase) throws IOException {
        final long base = segment.baseOffset();
        final Part earlier = staged.get(base);
        if (earlier != null && isCurrent(earlier, log, segment, nextBase)) {
            return earlier;
        }
        final Part old = held.get(base);
        final boolean isLast = old != null && old.nextBase() == SegmentCopier.NO_NEXT;
        if (old != null && !isLast && !fileSystem.exists(markerOf(base))) {
            if (isCurrent(old, log, segment, nextBase)) {
                return old;
            }
            // Not every file system keeps modification times.
            if (old.nextBase() == nextBase && old.end().position() == segment.limit() && starts(segment, old, false)) {
                if (old.modifiedMs() != segment.modifiedMs()) {
                    fileSystem.setLastModifiedMs(detach(base, old), segment.modifiedMs());
                }
                return old;
            }
        }
        final boolean continues = old != null
                && isLast
                && old.end().offset() <= nextBase
                && old.end().position() <= segment.limit()
                && starts(segment, old, isIntact(old, log) && !mayBeCompacted(log, nextBase));
        final Part kept = continues ? old : null;
        try (Writer writer = new Writer(log, base, kept)) {
            final Point end =
                    copier.copy(log, segment, nextBase, kept == null ? new Point(0, base) : kept.end(), writer);
            return writer.finish(end, nextBase, modifiedMs(segment));
        }
    }

    /** Returns the file of a held segment, which may then be changed in place. */
    private Path detach(long base, Part part) throws IOException {
        staged.remove(base);
        HardLinks.detach(fileSystem, part.file(), SmallFile.temporaryOf(part.file()));
        return part.file();
    }

    /** Without a truncation only compaction and salvage change a closed segment, and they change its size or end. */
    private static boolean isCurrent(Part part, LogCapture log, SegmentFile segment, long nextBase) {
        return nextBase != SegmentCopier.NO_NEXT
                && segment.isChecked()
                && part.nextBase() == nextBase
                && part.end().position() == segment.sizeBytes()
                && part.modifiedMs() == segment.modifiedMs()
                && isIntact(part, log);
    }

    private static boolean isIntact(Part part, LogCapture log) {
        return log.truncations().lowestEndSince(part.generation()) >= part.end().offset();
    }

    private static boolean mayBeCompacted(LogCapture log, long nextBase) {
        return nextBase != SegmentCopier.NO_NEXT && log.texts().containsKey(LogFile.CLEANER);
    }

    private boolean starts(SegmentFile segment, Part part, boolean isSample) throws IOException {
        try (FileHandle file = fileSystem.open(part.file(), OpenMode.READ)) {
            return copier.isEqual(segment.file(), file, part.end().position(), isSample);
        }
    }

    /** A segment's age counts from its last append, which may have followed the capture. */
    private long modifiedMs(SegmentFile segment) throws IOException {
        try {
            return Math.max(segment.modifiedMs(), fileSystem.lastModifiedMs(segment.path()));
        } catch (final NoSuchFileException deleted) {
            return segment.modifiedMs();
        }
    }

    /** Removes what was added to the last segment of the previous backup, unless that has been committed. */
    void undo() throws IOException {
        if (!held.isEmpty() && fileSystem.exists(markerOf(held.lastKey()))) {
            final Part last = held.lastEntry().getValue();
            try (FileHandle file = fileSystem.open(detach(held.lastKey(), last), OpenMode.WRITE)) {
                file.truncate(last.end().position());
                file.force();
            }
            fileSystem.setLastModifiedMs(last.file(), last.modifiedMs());
            fileSystem.delete(markerOf(held.lastKey()));
        }
    }

    /**
     * Whether the new segments still have the records of the previous backup, apart from those that the application has
     * deleted, compacted or truncated. It compares the last batch that both should have. Without such a batch, no
     * recovery that is new to the backup may have ended below it. An older copy of the log can repeat a generation.
     */
    boolean areContinuedBy(LogCapture log, NavigableMap<Long, Part> parts) throws IOException {
        final long heldEnd =
                held.isEmpty() ? 0 : held.lastEntry().getValue().end().offset();
        final long keptEnd = Math.min(heldEnd, requestedEnd(log));
        if (parts.lastEntry().getValue().end().offset() < keptEnd) {
            return false;
        }
        final Map.Entry<Long, Part> old = held.lowerEntry(keptEnd);
        final Map.Entry<Long, Part> next = parts.lowerEntry(keptEnd);
        if (old == null
                || next == null
                || keptEnd <= log.startOffset()
                || !next.getValue().isStaged()) {
            return true;
        }
        final Batch before = batchBelow(old.getValue(), keptEnd);
        final Batch now = batchBelow(next.getValue(), keptEnd);
        if (before == null || now == null || (log.texts().containsKey(LogFile.CLEANER) && now.mayBePartOf(before))) {
            return log.truncations().lowestEndSince(log.truncations().lastSharedWith(heldTruncations)) >= keptEnd;
        }
        return before.equals(now);
    }

    /**
     * Returns the lowest end of the requested truncations that the backup has yet to follow. After an interrupted run,
     * a backup that opens may be newer than {@link #previous}, and an unfinished one older than its own history.
     */
    private long requestedEnd(LogCapture log) throws IOException {
        final long followed = isUnfinished ? 0 : log.truncations().lastSharedWith(heldTruncations);
        return log.lowestRequestedEndSince(Math.max(previous.generation(), followed));
    }

    /** Returns the batch before an offset, unless that batch is compacted, salvaged or corrupt. */
    private @Nullable Batch batchBelow(Part part, long offset) throws IOException {
        try (FileHandle file = fileSystem.open(part.file(), OpenMode.READ)) {
            final BatchScanner batch = new BatchScanner(file, 0, part.end().position(), true);
            while (batch.next() && batch.baseOffset() < offset) {
                if (batch.lastOffset() + 1 >= offset && !batch.isCompacted() && !batch.isLost()) {
                    return new Batch(batch.baseOffset(), batch.maxTimestamp(), batch.storedChecksum());
                }
            }
            return null;
        }
    }

    /** Rejects the salvaged form of records that the previous backup has intact. */
    private void requireNotHeld(long fromOffset, long nextOffset) throws IOException {
        for (final Part part : held.headMap(nextOffset, false).values()) {
            if (part.end().offset() <= fromOffset) {
                continue;
            }
            try (FileHandle file = fileSystem.open(part.file(), OpenMode.READ)) {
                final BatchScanner batch = new BatchScanner(file, 0, part.end().position(), false);
                while (batch.next() && batch.baseOffset() < nextOffset) {
                    if (batch.lastOffset() >= fromOffset && batch.recordCount() > 0) {
                        throw new StorageException("salvage has lost records that the backup still has: backup="
                                + directory + ", fromOffset=" + fromOffset + ", nextOffset=" + nextOffset
                                + "; keep this backup, and choose an empty directory for the next");
                    }
                }
            }
        }
    }

    /** Writes one part: a new temporary file, or the continuation of {@code kept}. */
    private final class Writer implements SegmentCopier.Target, Closeable {
        private final LogCapture log;
        private final long base;
        private final @Nullable Part kept;
        private final Path path;
        private @Nullable FileHandle file;

        Writer(LogCapture log, long base, @Nullable Part kept) {
            this.log = log;
            this.base = base;
            this.kept = kept;
            path = kept != null ? kept.file() : SmallFile.temporaryOf(directory.resolve(LogFile.SEGMENT.nameAt(base)));
            staged.remove(base);
        }

        @Override
        public FileHandle file() throws IOException {
            if (file == null) {
                final Path own = kept == null ? path : detach(base, kept);
                if (kept != null && !fileSystem.exists(markerOf(base))) {
                    new TruncationMarker(kept.end().offset(), kept.end().position()).write(fileSystem, markerOf(base));
                }
                file = fileSystem.open(own, OpenMode.CREATE);
            }
            return file;
        }

        @Override
        public void lost(long fromOffset, long nextOffset) throws IOException {
            final long from = Math.max(fromOffset, log.startOffset());
            final long next = Math.min(nextOffset, requestedEnd(log));
            if (from < next) {
                requireNotHeld(from, next);
            }
        }

        Part finish(Point end, long nextBase, long modifiedMs) throws IOException {
            if (file != null || kept == null || fileSystem.sizeOf(path) != end.position()) {
                file().truncate(end.position());
                setModified(modifiedMs);
                file().force();
            } else if (kept.modifiedMs() != modifiedMs) {
                detach(base, kept);
                setModified(modifiedMs);
            }
            final Part part =
                    new Part(path, end, nextBase, modifiedMs, log.truncations().generation());
            if (kept == null) {
                staged.put(base, part);
            }
            return part;
        }

        private void setModified(long modifiedMs) throws IOException {
            if (modifiedMs > 0) {
                fileSystem.setLastModifiedMs(path, modifiedMs);
            }
        }

        @Override
        public void close() throws IOException {
            if (file != null) {
                file.close();
            }
        }
    }
}
