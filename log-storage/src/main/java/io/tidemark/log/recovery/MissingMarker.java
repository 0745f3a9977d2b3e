package io.tidemark.log.recovery;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Says that a log was found smaller than it had been closed: files were lost, cut, or exchanged for older ones. Nothing
 * in the folder itself tells that the last segment is gone, and who goes on without it gives its offsets away again. So
 * the log is refused until the files are back, or somebody deletes the mark, which says: go on with what is left. The
 * file is ours: lines {@code version=1}, {@code sizeBytes=...} and a checksum.
 */
public final class MissingMarker {
    /** Name of the file in the log's folder. */
    public static final String FILE_NAME = "tidemark.missing";

    private static final String BEGINNING = "version=1\nsizeBytes=";

    private MissingMarker() {}

    /**
     * The size that a refused log had when it was closed.
     *
     * @param fileSystem that holds the folder
     * @param directory of the log
     * @return bytes of its segments, 0 when it was not refused
     * @throws IOException when the mark cannot be read, or is damaged
     */
    public static long sizeBytes(FileSystem fileSystem, Path directory) throws IOException {
        final Path path = directory.resolve(FILE_NAME);
        if (!fileSystem.exists(path)) {
            return 0;
        }
        final String text = SmallFile.readSealed(fileSystem, path);
        final long size = text == null || !text.startsWith(BEGINNING)
                ? -1
                : SmallNumber.parse(text.substring(BEGINNING.length()).strip());
        if (size <= 0) {
            throw new IOException("mark of missing files is damaged: file=" + path
                    + "; restore the log, or delete the mark to go on with what is left");
        }
        return size;
    }

    /**
     * Leaves the mark, if the disk takes it.
     *
     * @param fileSystem that holds the folder
     * @param directory of the log
     * @param found bytes of the segments that are there
     * @param expected bytes that the log had when it was closed
     * @return to be thrown by the caller
     */
    public static CorruptLogException refuse(FileSystem fileSystem, Path directory, long found, long expected) {
        final Path path = directory.resolve(FILE_NAME);
        final CorruptLogException rejection = new CorruptLogException(
                "log is smaller than when it was closed, files are missing or were cut: folder=" + directory
                        + ", sizeBytes=" + found + ", expectedBytes=" + expected
                        + "; restore them or fetch the log from another replica; to go on with what is left, delete "
                        + path);
        try {
            if (sizeBytes(fileSystem, directory) != expected) {
                SmallFile.replaceSealed(fileSystem, path, BEGINNING + expected + "\n");
            }
        } catch (final IOException e) {
            // The log is refused all the same, by this process at least.
            rejection.addSuppressed(e);
        }
        return rejection;
    }

    /**
     * Removes the mark durably: the files are back.
     *
     * @param fileSystem that holds the folder
     * @param directory of the log
     * @throws IOException when it may come back
     */
    public static void remove(FileSystem fileSystem, Path directory) throws IOException {
        if (fileSystem.delete(directory.resolve(FILE_NAME))) {
            fileSystem.syncDirectory(directory);
        }
    }
}
