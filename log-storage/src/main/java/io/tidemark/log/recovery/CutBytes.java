package io.tidemark.log.recovery;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps what recovery cuts off the only copy of a log. After a power failure, a torn tail cannot always be told from
 * corruption in the records that were flushed last. One file holds the bytes of the latest such recovery.
 */
final class CutBytes {

    private static final int CHUNK_BYTES = 64 * 1024;

    private CutBytes() {}

    /** Copies the data of the first segment from {@code position} on, and that of the others. Warns if there is any. */
    static void keep(SegmentDirectory logDir, List<FoundSegment> segments, int position, long endOffset)
            throws IOException {
        final FileSystem fileSystem = logDir.fileSystem();
        final long[] ends = new long[segments.size()];
        long total = -position;
        for (int i = 0; i < ends.length; i++) {
            try (FileHandle file = fileSystem.open(segments.get(i).path, OpenMode.READ)) {
                ends[i] = new BatchSearch(file, segments.get(i).size).dataEnd(i == 0 ? position : 0, false);
                total += ends[i];
            }
        }
        if (total == 0) {
            return;
        }
        final Path path = LogFile.CUT.in(logDir.directory());
        String outcome = "the bytes are kept in " + path + " until the next such recovery";
        try (FileHandle target = fileSystem.open(path, OpenMode.CREATE)) {
            target.truncate(0);
            for (int i = 0; i < ends.length; i++) {
                append(fileSystem, segments.get(i).path, i == 0 ? position : 0, ends[i], target);
            }
            target.force();
        } catch (final NoSpaceException e) {
            fileSystem.delete(path);
            outcome = "the disk is too full to keep the bytes";
        }
        Warnings.ofLog("recovery cuts a torn tail that is not known to have been flushed: file=" + segments.get(0).path
                + ", position=" + position + ", logEndOffset=" + endOffset + ", bytes=" + total + "; "
                + outcome);
    }

    private static void append(FileSystem fileSystem, Path source, long from, long to, FileHandle target)
            throws IOException {
        final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
        final long shift = target.size() - from;
        try (FileHandle file = fileSystem.open(source, OpenMode.READ)) {
            for (long at = from; at < to; at += CHUNK_BYTES) {
                file.read(chunk.clear().limit((int) Math.min(CHUNK_BYTES, to - at)), at);
                target.write(chunk.flip(), at + shift);
            }
        }
    }
}
