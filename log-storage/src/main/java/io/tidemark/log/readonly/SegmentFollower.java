package io.tidemark.log.readonly;

import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.readonly.BatchLocator.Seen;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads what is appended to the last segment, through a file that stays open. It accepts only valid batches that
 * continue the previous one, and leaves everything else to the {@link DirectoryReader}. Not thread-safe.
 *
 * <p>A truncation continues in a new file, so this one never gets other records at the same offsets. Only a recovery or
 * a copy overwrites it, which the header of the previous batch then shows.
 */
public final class SegmentFollower {
    private static final int HEADER = BatchDescriptor.HEADER_LENGTH;
    private static final int OVERLAP_BYTES_MAX = 4096;
    /** The next read by name would otherwise scan all that was read here since the last one. */
    private static final int REMEMBER_BYTES = 64 << 10;

    private final LogFiles files;
    private final BatchLocator locator;
    private final KeptSegment kept;
    private final BatchChecksum checksum = new BatchChecksum();
    private final ByteBuffer header = ByteBuffer.allocate(HEADER);
    private final MutableDirectBuffer loaded = Buffers.empty();
    private final MutableDirectBuffer batches = Buffers.empty();
    private ByteBuffer bytes = ByteBuffer.allocate(0);
    private int aheadBytes;
    private @Nullable FileHandle file;
    private long base;
    private Path path;
    private Path marker;
    private @Nullable Seen previous;

    SegmentFollower(LogFiles files, BatchLocator locator, KeptSegment kept) {
        this.files = files;
        this.locator = locator;
        this.kept = kept;
        path = files.directory();
        marker = path;
    }

    /** Moves to the file that now has a segment's name. Before it reads, the caller must check for a truncation. */
    void attach(long segment) {
        if (previous != null) {
            locator.remember(previous);
        }
        previous = null;
        base = segment;
        path = files.directory().resolve(LogFile.SEGMENT.nameAt(base));
        marker = files.directory().resolve(LogFile.TRUNCATED.nameAt(base));
        file = open();
    }

    private @Nullable FileHandle open() {
        try {
            return kept.open(path, marker);
        } catch (final IOException e) {
            // The read by name reports it, unless the writer has only removed the segment.
            return null;
        }
    }

    /** Like {@link DirectoryReader#seemsIdleAt}, with fewer system calls. */
    @SuppressWarnings("ReferenceEquality") // compares identity, not content
    public boolean seemsIdleAt(long offset) {
        if (file == null || !moveTo(offset) || file != open()) {
            return false;
        }
        try {
            if (previous != null && !previous.isIn(file, header)) {
                return false;
            }
            return file.read(header.clear(), previous == null ? 0 : previous.end()) == HEADER
                    ? header.getInt(BatchDescriptor.LENGTH) == 0
                    : offset == base || !files.exists(offset, LogFile.SEGMENT.text());
        } catch (final IOException e) {
            return false;
        }
    }

    /** Returns false if it is unknown where the batch with this base offset is or will be. */
    private boolean moveTo(long offset) {
        if (previous == null || previous.nextOffset() != offset) {
            previous = locator.endingAt(base, offset);
        }
        return previous != null || offset == base;
    }

    /** Returns the batches from an offset, valid until the next call. None at the log end, and null if in doubt. */
    public @Nullable DirectBuffer read(long offset) {
        try {
            return file != null && moveTo(offset) ? read(file, previous, offset) : null;
        } catch (final IOException e) {
            return null;
        }
    }

    private @Nullable DirectBuffer read(FileHandle from, @Nullable Seen before, long offset) throws IOException {
        // Reading a small previous batch again saves the system call that checks its header.
        final int first = before == null || before.size() > OVERLAP_BYTES_MAX ? 0 : before.size();
        final long position = before == null ? 0 : before.end() - first;
        int length = load(from, position, 2L * first + aheadBytes);
        if (length < first + HEADER) {
            // The writer trims a segment before it writes to the next.
            return null;
        }
        final long size = BatchDescriptor.sizeInBytes(loaded, first);
        if (first + size > length) {
            length = load(from, position, first + size);
        }
        int end = first;
        for (long next = offset; isValid(end, length - end, next); next = previous.nextOffset()) {
            previous = Seen.of(loaded, end, position + end);
            end += previous.size();
        }
        if (previous != null && (position + first) / REMEMBER_BYTES != previous.end() / REMEMBER_BYTES) {
            locator.remember(previous);
        }
        aheadBytes = 2 * (end - first);
        batches.wrap(loaded, first, end - first);
        // The writer stores a base offset last.
        final boolean isUnwritten = offset == 0 ? size == BatchDescriptor.LENGTH_OVERHEAD : loaded.getLong(first) == 0;
        if (end == first && !isUnwritten) {
            return null;
        }
        // Also without a batch: the position may be one in another file, and zeros there say nothing.
        return before == null || (first > 0 ? before.matches(bytes, 0) : before.isIn(from, header)) ? batches : null;
    }

    private int load(FileHandle from, long position, long wantedBytes) throws IOException {
        final int count = (int) Math.min(wantedBytes + HEADER, SegmentReader.READ_BYTES);
        if (count > bytes.capacity()) {
            bytes = ByteBuffer.allocate(BitUtil.findNextPositivePowerOfTwo(count));
            loaded.wrap(bytes.array());
        }
        return from.read(bytes.clear().limit(count), position);
    }

    private boolean isValid(int index, int available, long baseOffset) {
        return BatchValidator.checkHeader(loaded, index, available, Integer.MAX_VALUE) == BatchDefect.NONE
                && BatchDescriptor.baseOffset(loaded, index) == baseOffset
                && BatchValidator.checkPlace(loaded, index) == BatchDefect.NONE
                && BatchValidator.checkCrc(loaded, index, (int) BatchDescriptor.sizeInBytes(loaded, index), checksum)
                        == BatchDefect.NONE;
    }
}
