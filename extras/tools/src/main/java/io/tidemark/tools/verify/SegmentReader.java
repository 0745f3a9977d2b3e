package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads the batches of a segment in order. Trailing zeros are preallocated space, not corruption. */
public final class SegmentReader implements AutoCloseable {
    private static final int TRUSTED_BYTES_MAX = 2 << 20;

    private final Path file;
    private final long endOffset;
    private final FileWindow window;
    private final long fileSize;
    private long position;
    private long tailSize;

    /**
     * Opens a segment.
     *
     * @param endOffset the next segment's base offset, or {@link Long#MAX_VALUE}; batches from this offset were
     *     truncated and are skipped
     */
    public SegmentReader(Path file, long endOffset) throws IOException {
        this(file, endOffset, Long.MAX_VALUE);
    }

    /** Reads at most {@code limit} bytes. */
    SegmentReader(Path file, long endOffset, long limit) throws IOException {
        this.file = file;
        this.endOffset = endOffset;
        this.window = new FileWindow(file);
        this.fileSize = Math.min(limit, window.fileSize());
    }

    /** Returns the next batch after validating its checksum and counts, or null at the end. */
    public @Nullable LoggedBatch next() throws IOException {
        LoggedBatch batch = nextUnchecked();
        if (batch != null) {
            batch.check();
        }
        return batch;
    }

    /** Throws only if the end of the batch is unknown, so that a caller can continue after a corrupt one. */
    @Nullable
    LoggedBatch nextUnchecked() throws IOException {
        if (position == fileSize) {
            return null;
        }
        if (fileSize - position < LoggedBatch.HEADER_LENGTH) {
            return endWithZeros("the file ends inside a batch header: left=" + (fileSize - position));
        }
        ByteBuffer header = window.view(position, LoggedBatch.HEADER_LENGTH);
        long baseOffset = header.getLong(header.position());
        int batchLength = header.getInt(header.position() + 8);
        if (batchLength == 0) {
            return endWithZeros("a batch has no length: baseOffset=" + baseOffset);
        }
        long size = (long) batchLength + LoggedBatch.LENGTH_OVERHEAD;
        if (size < LoggedBatch.HEADER_LENGTH || size > fileSize - position) {
            throw new InvalidLogException(
                    "a batch does not fit into its file: baseOffset=" + baseOffset + ", size=" + size + ", left="
                            + (fileSize - position),
                    file,
                    position);
        }
        if (baseOffset >= endOffset) {
            tailSize = fileSize - position;
            return null;
        }
        int checksum = header.getInt(header.position() + 17);
        // A corrupt length must not exhaust the heap.
        if (size > TRUSTED_BYTES_MAX && window.checksum(position + 21, position + size) != checksum) {
            throw new InvalidLogException(
                    "batch checksum mismatch: baseOffset=" + baseOffset + ", size=" + size, file, position);
        }
        byte[] bytes = new byte[(int) size];
        window.view(position, (int) size).get(bytes);
        LoggedBatch batch = new LoggedBatch(file, position, bytes);
        position += size;
        return batch;
    }

    long position() {
        return position;
    }

    /** Returns the preallocated or stale bytes after the last batch. Valid once {@link #next} has returned null. */
    public long tailSize() {
        return tailSize;
    }

    private @Nullable LoggedBatch endWithZeros(String otherwise) throws IOException {
        if (!window.isZero(position, fileSize)) {
            throw new InvalidLogException(otherwise, file, position);
        }
        tailSize = fileSize - position;
        return null;
    }

    @Override
    public void close() throws IOException {
        window.close();
    }
}
