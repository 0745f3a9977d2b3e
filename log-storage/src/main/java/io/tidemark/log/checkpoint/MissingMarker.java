package io.tidemark.log.checkpoint;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Marks a log that is smaller than when it was closed. A missing last segment is otherwise undetectable and would cause
 * offsets to be reused. The log is rejected until the files are restored or an operator deletes the marker. Format:
 * {@code version=1}, {@code sizeBytes=...} and a checksum.
 */
public final class MissingMarker {

    private static final String BEGINNING = "version=1\nsizeBytes=";

    private MissingMarker() {}

    /**
     * Returns the size that a rejected log had when it was closed.
     *
     * @return bytes of its segments, 0 when it was not rejected
     */
    public static long sizeBytes(FileSystem fileSystem, Path directory) throws IOException {
        final Path path = LogFile.MISSING.in(directory);
        if (!fileSystem.exists(path)) {
            return 0;
        }
        final String text = SmallFile.readSealed(fileSystem, path);
        final long size = text == null || !text.startsWith(BEGINNING)
                ? -1
                : SmallNumber.parse(text.substring(BEGINNING.length()).strip());
        if (size <= 0) {
            throw new IOException("missing-files marker is corrupt: file=" + path
                    + "; restore the log, or delete the marker to continue with the remaining data");
        }
        return size;
    }

    public static String describe(Path directory, long found, long expected) {
        return "log is smaller than when it was closed, files are missing or truncated: directory=" + directory
                + ", sizeBytes=" + found + ", expectedBytes=" + expected;
    }

    /** Writes the marker on a best-effort basis and returns the exception to throw. */
    public static CorruptLogException reject(FileSystem fileSystem, Path directory, long found, long expected) {
        final Path path = LogFile.MISSING.in(directory);
        final String problem = describe(directory, found, expected);
        try {
            if (sizeBytes(fileSystem, directory) != expected) {
                SmallFile.replaceSealed(fileSystem, path, BEGINNING + expected + "\n");
            }
        } catch (final IOException e) {
            // The log is rejected all the same, by this process at least.
            return new UnadvisedCorruption(problem, "", e);
        }
        // A dry run writes no marker.
        final String advice = "; restore them, or to continue with the remaining data, delete " + path;
        return fileSystem.exists(path) ? new CorruptLogException(problem + advice) : new UnadvisedCorruption(problem);
    }

    /** Removes the marker durably: the files are back. */
    public static void remove(FileSystem fileSystem, Path directory) throws IOException {
        SmallFile.delete(fileSystem, LogFile.MISSING.in(directory));
    }
}
