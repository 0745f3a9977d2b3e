package io.tidemark.log.origin;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.BatchSearch;
import io.tidemark.log.segment.BatchScanner;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The end of a log that is not open, as its files show it.
 *
 * @param directory the log's directory
 * @param baseOffset that of the last segment, -1 if there is none
 * @param logBytes the size of all segment files
 */
public record LastSegment(FileSystem fileSystem, Path directory, long baseOffset, long logBytes) {

    public static LastSegment in(FileSystem fileSystem, Path directory) throws IOException {
        long last = -1;
        long bytes = 0;
        for (final Path file : fileSystem.list(directory)) {
            final long base = LogFile.SEGMENT.offsetOf(file.getFileName().toString());
            last = Math.max(last, base);
            bytes += base < 0 ? 0 : fileSystem.sizeOf(file);
        }
        return new LastSegment(fileSystem, directory, last, bytes);
    }

    /** Whether it ends with space that was allocated for appends, which a clean close removes. */
    boolean hasZeroTail() throws IOException {
        if (baseOffset < 0) {
            return false;
        }
        try (FileHandle file = fileSystem.open(directory.resolve(LogFile.SEGMENT.nameAt(baseOffset)), OpenMode.READ)) {
            final long size = file.size();
            final BatchScanner scanner = new BatchScanner(file, 0, size, false);
            boolean hasBatch = true;
            while (hasBatch) {
                hasBatch = scanner.next();
            }
            // The zeros must not be those of a value or an offset in a batch that was cut.
            return new BatchSearch(file, size).hasZeroTailAfter(scanner.position());
        }
    }
}
