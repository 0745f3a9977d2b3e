package io.tidemark.log.segment;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.WholeTransfer;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The open file of a segment that is appended to or not yet flushed. It is kept open until then, because the system
 * reports a failed write only to files that were open when it failed. Thread-safe; the monitor guards the handle.
 */
final class SegmentFile {
    private final SegmentDirectory directory;
    private final long baseOffset;
    private @Nullable SharedHandle handle;
    private int doubtFrom;
    private int doubtTo;

    SegmentFile(SegmentDirectory directory, long baseOffset) {
        this.directory = directory;
        this.baseOffset = baseOffset;
    }

    /** Not stored, because it would more than double the heap of a closed segment. */
    Path path() {
        return directory.path(baseOffset, LogFile.SEGMENT);
    }

    /** The open file; it is opened when it is not. */
    synchronized SharedHandle open() throws IOException {
        SharedHandle open = handle;
        if (open == null) {
            open = new SharedHandle(directory.fileSystem().open(path(), OpenMode.WRITE));
            handle = open;
        }
        return open;
    }

    synchronized boolean isOpen() {
        return handle != null;
    }

    /** Detaches the handle, if any. The caller must close it. */
    synchronized @Nullable SharedHandle take() {
        final SharedHandle open = handle;
        handle = null;
        return open;
    }

    void handOver(SegmentFile successor, int size) {
        final SharedHandle open = take();
        synchronized (successor) {
            successor.handle = open;
        }
        successor.doubt(doubtFrom, Math.min(doubtTo, size));
    }

    /**
     * Marks a range written by an earlier process to be rewritten before the next fsync. A failed fsync may have left
     * those pages clean but unwritten. Requires the flush lock.
     */
    void doubt(int from, int to) {
        doubtFrom = from;
        doubtTo = to;
    }

    /** Returns the file, ready for an fsync and to be closed after it. Under the log's flush lock. */
    FileHandle beginForce() throws IOException {
        if (doubtFrom < doubtTo) {
            try (PooledBuffer chunk = PooledBuffer.acquire()) {
                // The same bytes, in place: readers and leases see no difference.
                WholeTransfer.copy(open(), path(), doubtFrom, doubtTo, open(), chunk.bytes());
                requireBatches(new BatchScanner(
                        open(), doubtFrom, doubtTo, true, chunk.bytes().clear()));
            }
            doubtFrom = doubtTo;
        }
        return open().retain();
    }

    /**
     * The kernel may have dropped a page since recovery checked it, so that the copy has read the older bytes of the
     * disk. It cannot drop the pages any more, because they are now dirty.
     */
    private void requireBatches(BatchScanner scanner) throws IOException {
        while (scanner.next()) {
            // The scanner verifies the checksums.
        }
        if (scanner.position() < doubtTo) {
            throw new IOException("unflushed records have vanished from the page cache, as after a failed fsync: file="
                    + path() + ", position=" + scanner.position());
        }
    }
}
