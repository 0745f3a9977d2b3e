package io.tidemark.log.clean;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.IndexBuilder;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Writes the compacted copy of one or more segments to temporary files, usually one, and builds their indexes. */
public final class CleanedSegment {
    private static final int BUFFER_BYTES = 256 << 10;
    /** Bounds the time that one fsync takes from other maintenance. */
    private static final int UNFLUSHED_BYTES_MAX = 32 << 20;

    private final SegmentDirectory logDir;
    private final DiskReserve reserve;
    private final int fileBytesMax;
    private final long modifiedMs;
    private final ByteBuffer pending;
    private final List<Segment> completed = new ArrayList<>();
    private long baseOffset;
    private long nextOffset;
    private Path path;
    private IndexBuilder indexes;
    private @Nullable FileHandle handle;
    private int written;
    private int flushed;

    /** A batch that would end beyond {@code fileBytesMax} starts another file. */
    public CleanedSegment(
            SegmentDirectory logDir,
            DiskReserve reserve,
            long baseOffset,
            int segmentBytes,
            int fileBytesMax,
            long modifiedMs)
            throws IOException {
        this.logDir = logDir;
        this.reserve = reserve;
        this.fileBytesMax = fileBytesMax;
        this.modifiedMs = modifiedMs;
        pending = ByteBuffer.allocate(Math.min(BUFFER_BYTES, segmentBytes));
        beginFile(baseOffset);
    }

    private void beginFile(long offset) throws IOException {
        baseOffset = offset;
        written = 0;
        flushed = 0;
        indexes = new IndexBuilder(logDir, baseOffset);
        path = logDir.path(baseOffset, LogFile.CLEANED);
        logDir.fileSystem().delete(path);
        handle = logDir.fileSystem().open(path, OpenMode.CREATE_NEW);
    }

    void append(DirectBuffer batch, int index, int length) throws IOException {
        final int before = written + pending.position();
        if (before > 0 && fileBytesMax < Integer.MAX_VALUE && length > fileBytesMax - before) {
            completeFile();
            beginFile(nextOffset);
        }
        final int position = written + pending.position();
        nextOffset = BatchDescriptor.lastOffset(batch, index) + 1;
        if (length > Integer.MAX_VALUE - position) {
            throw new IOException("recompressed segment exceeds 2 GiB: file=" + path);
        }
        indexes.add(
                BatchDescriptor.lastOffset(batch, index), position, length, BatchDescriptor.maxTimestamp(batch, index));
        int done = 0;
        while (done < length) {
            final int bytes = Math.min(length - done, pending.remaining());
            batch.getBytes(index + done, pending, bytes);
            done += bytes;
            if (!pending.hasRemaining()) {
                writePending();
            }
        }
    }

    private void writePending() throws IOException {
        final int bytes = pending.position();
        reserve.take(bytes, DiskReserve.Use.COPY);
        final FileHandle file = file();
        file.write(pending.flip(), written);
        pending.clear();
        written += bytes;
        if (written - flushed >= UNFLUSHED_BYTES_MAX) {
            file.force();
            flushed = written;
        }
    }

    /** Flushes and closes the files. A result can be used once its file has been renamed to its path. */
    public List<Segment> finish() throws IOException {
        completeFile();
        return completed;
    }

    private void completeFile() throws IOException {
        writePending();
        // Windows would set the time again when it closes a handle that has written.
        rest();
        logDir.fileSystem().setLastModifiedMs(path, modifiedMs);
        file().force();
        close();
        indexes.finish();
        completed.add(new Segment(logDir, baseOffset, written, indexes.index(), indexes.times(), true));
    }

    private FileHandle file() throws IOException {
        if (handle == null) {
            handle = logDir.fileSystem().open(path, OpenMode.WRITE);
        }
        return handle;
    }

    /** On Windows, closes the file until the next write, because it would keep the log from being deleted. */
    public void rest() throws IOException {
        if (logDir.fileSystem().isWindows()) {
            close();
        }
    }

    public void close() throws IOException {
        final FileHandle open = handle;
        handle = null;
        if (open != null) {
            open.close();
        }
    }

    public void delete() throws IOException {
        logDir.fileSystem().delete(path);
        for (final Segment segment : completed) {
            logDir.fileSystem().delete(logDir.path(segment.baseOffset(), LogFile.CLEANED));
        }
    }
}
