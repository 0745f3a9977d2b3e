package io.tidemark.log.backup;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.readonly.LogCapture;
import io.tidemark.log.readonly.LogCapture.ChangedException;
import io.tidemark.log.readonly.LogCapture.SegmentFile;
import io.tidemark.log.segment.BatchScanner;
import io.tidemark.log.segment.OrderedScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Checks the batches of a log's segments, and copies those that pass. Not thread-safe. */
final class SegmentCopier {
    /** The next base offset of the last segment. */
    static final long NO_NEXT = Long.MAX_VALUE;

    private static final int BUFFER_BYTES = 128 << 10;
    /** Batches are copied in steps of this size, while the page cache still has the bytes that were checked. */
    private static final int STEP_BYTES = 1 << 20;
    /** A longer backlog of unflushed bytes would delay the fsyncs of a log on the same disk. */
    private static final int FORCE_BYTES = 32 << 20;

    /** A place between two batches of a segment. */
    record Point(int position, long offset) {}

    /** Where the batches go, at the positions that they have in their segment. */
    interface Target {
        /** Returns the same open file at each call. The first call precedes the first write. */
        FileHandle file() throws IOException;

        /** Is told of a batch that stands for records which salvage has lost. */
        void lost(long fromOffset, long nextOffset) throws IOException;
    }

    private final ByteBuffer bytes = ByteBuffer.allocate(BUFFER_BYTES);
    private final ByteBuffer otherBytes = ByteBuffer.allocate(BUFFER_BYTES);
    private long copiedBytes;
    private boolean hasCopiedCompacted;

    long copiedBytes() {
        return copiedBytes;
    }

    /** Whether any batch that was copied lacks records, or follows a gap. */
    boolean hasCopiedCompacted() {
        return hasCopiedCompacted;
    }

    /** Whether two files have the same bytes below a position. {@code isSample} compares only the last of them. */
    boolean isEqual(FileHandle one, FileHandle other, int limit, boolean isSample) throws IOException {
        for (long at = isSample ? Math.max(0, limit - BUFFER_BYTES) : 0; at < limit; at += BUFFER_BYTES) {
            final int length = (int) Math.min(BUFFER_BYTES, limit - at);
            if (one.read(bytes.clear().limit(length), at) < length
                    || other.read(otherBytes.clear().limit(length), at) < length
                    || !bytes.flip().equals(otherBytes.flip())) {
                return false;
            }
        }
        return true;
    }

    /** Copies the rest of a segment, and returns where its batches end. */
    Point copy(LogCapture log, SegmentFile segment, long nextBase, Point from, Target target) throws IOException {
        final int limit = segment.limit();
        final long flushed = log.flushedOffset();
        final OrderedScanner scanner = new OrderedScanner(
                segment.file(),
                from.position(),
                limit,
                from.offset(),
                segment.isMerged() ? NO_NEXT : nextBase,
                // A flush ends with a batch, which tells a gap from a raised base offset in the last one.
                (batch, expected) -> log.mayHaveGaps()
                        && (nextBase != NO_NEXT || flushed <= expected || flushed > batch.lastOffset()));
        int copied = from.position();
        int checked = copied;
        int epoch = BatchDescriptor.NO_EPOCH;
        for (long offset = from.offset(); scanner.next(); offset = scanner.nextOffset()) {
            final BatchScanner batch = scanner.batch();
            if (batch.leaderEpoch() < epoch) {
                throw corrupt(segment.path(), checked, offset, "field=leaderEpoch is below that of the previous batch");
            }
            epoch = batch.leaderEpoch();
            if (batch.isLost()) {
                target.lost(batch.baseOffset(), scanner.nextOffset());
            } else if (batch.recordCount() < scanner.nextOffset() - offset) {
                if (!segment.isChecked()) {
                    throw new ChangedException(segment.path());
                }
                hasCopiedCompacted = true;
            }
            checked += batch.sizeInBytes();
            if (checked - copied >= STEP_BYTES) {
                transfer(segment, target, copied, checked);
                copied = checked;
            }
        }
        requireComplete(log, segment, nextBase, scanner, limit);
        transfer(segment, target, copied, checked);
        return new Point(checked, scanner.nextOffset());
    }

    private void transfer(SegmentFile segment, Target target, int from, int to) throws IOException {
        for (long at = from; at < to; at += BUFFER_BYTES) {
            final int length = (int) Math.min(BUFFER_BYTES, to - at);
            if (segment.file().read(bytes.clear().limit(length), at) < length) {
                throw new ChangedException(segment.path());
            }
            target.file().write(bytes.flip(), at);
            copiedBytes += length;
        }
        if (from / FORCE_BYTES != to / FORCE_BYTES) {
            target.file().force();
        }
    }

    private static void requireComplete(
            LogCapture log, SegmentFile segment, long nextBase, OrderedScanner scanner, int limit) throws IOException {
        final BatchScanner batch = scanner.batch();
        final long end = scanner.nextOffset();
        final String problem = scanner.isAtLimit()
                ? "the records from this offset on are missing"
                : batch.defect() == BatchDefect.NONE ? "field=baseOffset is out of order" : batch.problem();
        final boolean isComplete;
        if (nextBase == NO_NEXT) {
            isComplete = Math.max(end, log.startOffset()) >= log.flushedOffset()
                    && !isFollowed(segment.file(), batch.position(), limit, end);
        } else {
            // The dead tail of a truncation may follow the last batch.
            isComplete = end == nextBase
                    || (scanner.isAtLimit() && (end > nextBase || log.isLegalGap(segment.baseOffset(), nextBase)));
        }
        if (!isComplete) {
            throw corrupt(segment.path(), batch.position(), end, problem);
        }
    }

    /** Whether an invalid batch is followed by a valid one, so that it is neither being written nor a torn tail. */
    private static boolean isFollowed(FileHandle file, long position, int limit, long offset) throws IOException {
        final BatchScanner headers = new BatchScanner(file, position, limit, false);
        if (!headers.next() || !new BatchScanner(file, position + headers.sizeInBytes(), limit, true).next()) {
            return false;
        }
        // The writer may have completed it meanwhile.
        final BatchScanner again = new BatchScanner(file, position, limit, true);
        return !again.next() || again.baseOffset() < offset;
    }

    static CorruptLogException corrupt(Path file, long position, long offset, String problem) {
        return new CorruptLogException("the log is corrupt: file=" + file + ", position=" + position + ", offset="
                + offset + ", problem=" + problem + "; if it has crashed or is a copy, open it for writing first,"
                + " otherwise restore the backup or run 'tidemark log salvage'");
    }
}
