package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.checkpoint.SmallNumber;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Announces that compaction replaces the segments of an offset range with one file. The marker is durable before that
 * file is renamed over the first segment, and is removed after the other segments. The rename has happened if the first
 * segment overlaps the next.
 */
public record MergeMarker(long baseOffset, long endOffset) {
    private static final Pattern CONTENT = Pattern.compile("version=1\nendOffset=(\\d+)\n");

    public void write(SegmentDirectory logDir) throws IOException {
        SmallFile.replaceSealed(logDir.fileSystem(), path(logDir), "version=1\nendOffset=" + endOffset + "\n");
    }

    private Path path(SegmentDirectory logDir) {
        return logDir.path(baseOffset, LogFile.MERGE);
    }

    /** Makes the rename durable, then deletes the segments with the given base offsets, then the marker. Idempotent. */
    public void complete(SegmentDirectory logDir, List<Long> replaced) throws IOException {
        final FileSystem fileSystem = logDir.fileSystem();
        fileSystem.syncDirectory(logDir.directory());
        for (final long base : replaced) {
            new FoundSegment(logDir, logDir.path(base, LogFile.SEGMENT)).delete();
        }
        if (!replaced.isEmpty()) {
            fileSystem.syncDirectory(logDir.directory());
        }
        SmallFile.delete(fileSystem, path(logDir));
    }

    /** Completes or cancels the merge that a crash interrupted, and removes deleted files from {@code segments}. */
    static void recover(SegmentDirectory logDir, long baseOffset, List<Path> segments) throws IOException {
        final Path path = logDir.path(baseOffset, LogFile.MERGE);
        final MergeMarker marker = new MergeMarker(baseOffset, endOffsetOf(logDir, baseOffset));
        if (marker.endOffset == Long.MAX_VALUE) {
            throw corrupt(path, "invalid marker");
        }
        final long covered = Math.min(marker.endOffset, endOf(logDir, logDir.path(baseOffset, LogFile.SEGMENT)));
        final List<Long> replaced = segments.stream()
                .map(file -> LogFile.SEGMENT.offsetOf(file.getFileName().toString()))
                .filter(base -> base > baseOffset && base < covered)
                .toList();
        marker.complete(logDir, replaced);
        replaced.forEach(base -> segments.remove(logDir.path(base, LogFile.SEGMENT)));
    }

    /** Returns the end of the range that a marker announces, or {@code Long.MAX_VALUE} if it is corrupt. */
    public static long endOffsetOf(SegmentDirectory logDir, long baseOffset) throws IOException {
        final String text = SmallFile.readSealed(logDir.fileSystem(), logDir.path(baseOffset, LogFile.MERGE));
        final Matcher content = CONTENT.matcher(Objects.requireNonNullElse(text, ""));
        return content.matches() ? SmallNumber.parse(content.group(1)) : Long.MAX_VALUE;
    }

    private static long endOf(SegmentDirectory logDir, Path segment) throws IOException {
        try (FileHandle file = logDir.fileSystem().open(segment, OpenMode.READ)) {
            final BatchScanner scanner = new BatchScanner(file, 0, file.size(), true);
            long end = 0;
            while (scanner.next()) {
                end = scanner.lastOffset() + 1;
            }
            if (scanner.defect() != BatchDefect.NONE) {
                throw corrupt(segment, scanner.problem());
            }
            return end;
        }
    }

    private static CorruptLogException corrupt(Path file, String problem) {
        return new CorruptLogException("interrupted compaction cannot be completed: file=" + file + ", problem="
                + problem + "; no segment was deleted");
    }
}
