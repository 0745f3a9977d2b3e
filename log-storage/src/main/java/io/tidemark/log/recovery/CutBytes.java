package io.tidemark.log.recovery;

import io.tidemark.log.DiskFullException;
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
 * Flushed batches that a live copy has behind a hole get a file of their own, which is never replaced.
 */
final class CutBytes {

    private static final int CHUNK_BYTES = 64 * 1024;
    private static final String SALVAGE_ADVICE =
            "; to keep them in the log, restore the copy again and run 'tidemark log salvage' before you open it";

    private CutBytes() {}

    /** Copies the data behind the valid part of the first segment, and that of the others. Warns if there is any. */
    static void keep(SegmentDirectory logDir, List<FoundSegment> segments, long endOffset, LogEvidence evidence)
            throws IOException {
        final FoundSegment first = segments.get(0);
        final int position = first.validSize;
        // The bounds file of a live copy may be older than its flushed records.
        final boolean mayBeFlushed = evidence.isLiveCopy();
        final FileSystem fileSystem = logDir.fileSystem();
        final long[] ends = new long[segments.size()];
        long total = -position;
        boolean isFlushed = false;
        for (int i = 0; i < ends.length; i++) {
            try (FileHandle file = fileSystem.open(segments.get(i).path, OpenMode.READ)) {
                final BatchSearch search = new BatchSearch(file, segments.get(i).size);
                final int from = i == 0 ? position : 0;
                ends[i] = mayBeFlushed ? search.dataEnd(from) : search.tornEnd(from);
                final BatchSearch.Frame last =
                        mayBeFlushed && ends[i] > from ? search.lastBatchFrom(from, endOffset) : null;
                if (last != null) {
                    isFlushed = endOffset < evidence.flushedOffset();
                    // A batch can end with zeros.
                    ends[i] = Math.max(ends[i], last.end());
                }
                total += ends[i];
            }
        }
        if (total == 0) {
            return;
        }
        final Path path = isFlushed
                ? LogFile.DAMAGED.unusedBeside(first.path, fileSystem::exists)
                : LogFile.CUT.in(logDir.directory());
        String outcome =
                "the bytes are kept in " + path + (isFlushed ? SALVAGE_ADVICE : " until the next such recovery");
        try (FileHandle target = fileSystem.open(path, OpenMode.CREATE)) {
            target.truncate(0);
            for (int i = 0; i < ends.length; i++) {
                append(fileSystem, segments.get(i).path, i == 0 ? position : 0, ends[i], target);
            }
            target.force();
            fileSystem.syncDirectory(logDir.directory());
        } catch (final NoSpaceException e) {
            fileSystem.delete(path);
            if (isFlushed) {
                throw new DiskFullException(
                        "no space to keep the intact batches behind a hole in the copy: file=" + first.path
                                + ", neededBytes=" + total + "; free that space, or repeat the copy",
                        e);
            }
            outcome = "the disk is too full to keep the bytes";
        }
        final String what =
                isFlushed ? "intact batches that follow a hole" : "a torn tail that is not known to have been flushed";
        Warnings.ofLog("recovery cuts " + what + ": file=" + first.path + ", position=" + position + ", logEndOffset="
                + endOffset + ", bytes=" + total + "; " + outcome);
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
