package io.tidemark.log.segment;

import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.FileHandle;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Scans the batches of a file that match their checksums and are in {@link BatchOrder order}. Not thread-safe. */
public final class OrderedScanner {
    /** Decides on a gap to which the neighbouring batches do not object. */
    public interface GapRule {
        /**
         * Whether the batch may follow a gap.
         *
         * @param expected the end of its predecessor
         */
        boolean allows(BatchScanner batch, long expected) throws IOException;
    }

    private final BatchScanner scanner;
    private final int limit;
    private final long firstOffset;
    private final long endOffset;
    private final GapRule gaps;
    private int previous = BatchOrder.NO_POSITION;
    private long nextOffset;

    /**
     * Creates an instance.
     *
     * @param firstOffset the offset at which the batch at {@code from} starts, unless it follows a gap
     * @param endOffset no batch of the segment ends above this offset
     */
    public OrderedScanner(FileHandle file, int from, int limit, long firstOffset, long endOffset, GapRule gaps) {
        this(new BatchScanner(file, from, limit, true), firstOffset, endOffset, gaps);
    }

    /** Takes a scanner that verifies checksums. */
    public OrderedScanner(BatchScanner scanner, long firstOffset, long endOffset, GapRule gaps) {
        this.scanner = scanner;
        this.limit = scanner.window().capacity();
        this.firstOffset = firstOffset;
        this.endOffset = endOffset;
        this.gaps = gaps;
        nextOffset = firstOffset;
    }

    /** Advances to the next batch. Returns false at the limit and at a batch that is invalid or out of order. */
    public boolean next() throws IOException {
        if (!scanner.next()
                || scanner.lastOffset() >= endOffset
                || (scanner.baseOffset() != nextOffset && !isLegalAfterGap())) {
            return false;
        }
        previous = (int) scanner.position();
        nextOffset = scanner.lastOffset() + 1;
        return true;
    }

    private boolean isLegalAfterGap() throws IOException {
        return BatchOrder.isBetween(scanner.baseOffset(), scanner.lastOffset(), nextOffset, scanner.nextBaseOffset())
                && gaps.allows(scanner, nextOffset);
    }

    /**
     * Moves past the corruption at which {@link #next} has stopped, unless offsets from {@code offset} on may be in it.
     *
     * @return false if nothing has changed
     */
    public boolean skipCorruptionBelow(long offset) throws IOException {
        if (isAtLimit() || nextOffset >= offset) {
            return false;
        }
        final FileWindow window = scanner.window();
        try {
            final int at = BatchOrder.resume(window, previous, (int) scanner.position(), limit, firstOffset, endOffset);
            if (at == limit) {
                return false;
            }
            final long base = BatchDescriptor.baseOffset(window, at);
            if (base > offset || base < nextOffset) {
                return false;
            }
            scanner.moveTo(at);
            previous = BatchOrder.NO_POSITION;
            nextOffset = base;
            return true;
        } catch (final UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** The current batch, or the place at which {@link #next} has stopped. */
    public BatchScanner batch() {
        return scanner;
    }

    /** The offset after the last batch that was accepted. */
    public long nextOffset() {
        return nextOffset;
    }

    public boolean isAtLimit() {
        return scanner.position() >= limit;
    }

    /** Describes the batch at which {@link #next} has stopped. */
    public String problem() {
        return isOutOfOrder() ? "field=baseOffset is out of order, stored=" + scanner.baseOffset() : scanner.problem();
    }

    /** Whether {@link #next} has stopped at a batch that is valid except for its offset. */
    public boolean isOutOfOrder() {
        return !isAtLimit() && scanner.defect() == BatchDefect.NONE;
    }
}
