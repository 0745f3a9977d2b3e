package io.tidemark.log.segment;

import static java.nio.ByteOrder.BIG_ENDIAN;

import io.tidemark.log.format.BatchDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;

/**
 * Checks batches against their neighbours, because the checksum covers neither the base offset nor the length. A batch
 * that starts where its predecessor ends has the right offset, and one that starts below does not. After a gap, only
 * the successor can tell. Buffers are a segment's mapping or a {@link FileWindow}, and {@code limit} is where its
 * batches end.
 */
public final class BatchOrder {
    /** Stands for the predecessor of the batch at which a walk began. */
    public static final int NO_POSITION = -1;

    private static final int CHUNK_BYTES = 16 << 10;
    /** Batches that are in order over this distance are not the value of a record. */
    private static final int RUN_BYTES = 16 << 20;

    private BatchOrder() {}

    /** Returns the size of the batch at a position, or -1 if its length or magic is invalid. */
    public static int sizeAt(DirectBuffer buffer, int at, int limit) {
        final int left = limit - at;
        final long bytes = left < BatchDescriptor.HEADER_LENGTH ? -1 : BatchDescriptor.sizeInBytes(buffer, at);
        return bytes >= BatchDescriptor.HEADER_LENGTH
                        && bytes <= left
                        && buffer.getByte(at + BatchDescriptor.MAGIC) == BatchDescriptor.MAGIC_VALUE
                ? (int) bytes
                : -1;
    }

    /**
     * Whether a batch that does not start at the end of its predecessor lies between its neighbours. Its length must be
     * valid.
     *
     * @param expected the end of its predecessor, or the segment's base offset
     * @param endOffset no batch of the segment ends above this offset
     */
    public static boolean fitsAfterGap(DirectBuffer buffer, int at, int limit, long expected, long endOffset) {
        final long base = BatchDescriptor.baseOffset(buffer, at);
        final long last = BatchDescriptor.lastOffset(buffer, at);
        final int next = at + (int) BatchDescriptor.sizeInBytes(buffer, at);
        final long nextBase = limit - next < BatchDescriptor.HEADER_LENGTH ? 0 : baseOf(buffer, next);
        return last < endOffset && isBetween(base, last, expected, nextBase);
    }

    /** A successor that starts even below the gap is itself wrong, or not written yet. So 0 stands for none. */
    static boolean isBetween(long base, long last, long expected, long nextBase) {
        return base >= expected && last >= base && (nextBase > last || nextBase <= expected);
    }

    /**
     * Whether a base offset is the expected one with its last bytes, or all, still zero. An append stores it last, and
     * the JVM may store an unaligned number byte by byte. So a writer that stops there leaves 0x300 for 0x364.
     */
    public static boolean isPartlyStored(long stored, long expected) {
        final int zeroBits = Long.numberOfTrailingZeros(stored) / Byte.SIZE * Byte.SIZE;
        return stored != expected && (stored == 0 || stored >>> zeroBits == expected >>> zeroBits);
    }

    /** Whether a whole batch at this position matches its checksum. */
    public static boolean isIntact(DirectBuffer buffer, int at, int limit) {
        final int size = sizeAt(buffer, at, limit);
        return size >= 0 && matchesChecksum(buffer, at, size);
    }

    private static boolean matchesChecksum(DirectBuffer buffer, int at, int size) {
        final int stored = buffer.getInt(at + BatchDescriptor.CRC, BIG_ENDIAN);
        final CRC32C crc = new CRC32C();
        if (buffer instanceof FileWindow file) {
            try {
                return file.matches(crc, (long) at + BatchDescriptor.ATTRIBUTES, (long) at + size, stored);
            } catch (final IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        // Copied first, because checksumming an inaccessible mapped page crashes the JVM.
        final byte[] chunk = new byte[Math.min(size, CHUNK_BYTES)];
        for (long done = BatchDescriptor.ATTRIBUTES; done < size; done += chunk.length) {
            final int count = (int) Math.min(chunk.length, size - done);
            buffer.getBytes(at + (int) done, chunk, 0, count);
            crc.update(chunk, 0, count);
        }
        return (int) crc.getValue() == stored;
    }

    /**
     * Finds the first batch after corruption whose checksum matches and whose offset its successors confirm.
     *
     * @param previous the position of the last batch that was passed, whose length may be the fault
     * @param at the position at which the walk stopped
     * @param baseOffset no batch of the segment starts below this offset
     * @param endOffset no batch below the limit ends above this offset
     * @return a position, or the limit if there is no such batch
     */
    public static int resume(DirectBuffer buffer, int previous, int at, int limit, long baseOffset, long endOffset) {
        final int from = previous != NO_POSITION && !isIntact(buffer, previous, limit) ? previous : at;
        final int size = sizeAt(buffer, from, limit);
        final boolean isIntact = isIntact(buffer, from, limit);
        if (size > 0 && isCandidate(buffer, from + size, limit, baseOffset, endOffset)) {
            final int next = from + size;
            final int after = next + sizeAt(buffer, next, limit);
            final long afterBase = sizeAt(buffer, after, limit) < 0 ? endOffset : baseOf(buffer, after);
            // Of two intact batches that overlap, either can be the wrong one.
            final boolean isInDoubt = isIntact
                    && baseOf(buffer, next) <= BatchDescriptor.lastOffset(buffer, from)
                    && afterBase != BatchDescriptor.lastOffset(buffer, next) + 1;
            return search(buffer, isInDoubt ? after : next, limit, baseOffset, endOffset);
        }
        final long skipped = isIntact ? size : BatchDescriptor.HEADER_LENGTH;
        final int found = search(buffer, (int) Math.min(limit, from + skipped), limit, baseOffset, endOffset);
        // Unless only its length is wrong, a batch that reaches beyond the limit was cut, and the rest is its content.
        return found < limit && reachesBeyond(buffer, from, limit) && !matchesChecksum(buffer, from, found - from)
                ? limit
                : found;
    }

    private static boolean reachesBeyond(DirectBuffer buffer, int at, int limit) {
        return buffer.getByte(at + BatchDescriptor.MAGIC) == BatchDescriptor.MAGIC_VALUE
                && BatchDescriptor.sizeInBytes(buffer, at) > limit - at;
    }

    private static int search(DirectBuffer buffer, int from, int limit, long baseOffset, long endOffset) {
        int at = from;
        while (limit - at >= BatchDescriptor.HEADER_LENGTH) {
            if (buffer.getLong(at + BatchDescriptor.MAGIC, BIG_ENDIAN) == 0) {
                at += Long.BYTES;
            } else if (!isCandidate(buffer, at, limit, baseOffset, endOffset)) {
                at++;
            } else {
                final int runEnd = endOfRun(buffer, at, limit);
                if (runEnd == limit || runEnd - at >= RUN_BYTES || isUnused(buffer, runEnd, limit)) {
                    return at;
                }
                at = runEnd;
            }
        }
        return limit;
    }

    private static boolean isCandidate(DirectBuffer buffer, int at, int limit, long baseOffset, long endOffset) {
        return sizeAt(buffer, at, limit) > 0
                && baseOf(buffer, at) >= baseOffset
                && baseOf(buffer, at) < endOffset
                && BatchDescriptor.lastOffset(buffer, at) < endOffset
                && isIntact(buffer, at, limit);
    }

    /** The value of a record can hold valid batches too, but the rest of that record follows them. */
    private static int endOfRun(DirectBuffer buffer, int from, int limit) {
        int at = from;
        long last = -1;
        while (at - from < RUN_BYTES && sizeAt(buffer, at, limit) > 0 && baseOf(buffer, at) > last) {
            last = BatchDescriptor.lastOffset(buffer, at);
            at += sizeAt(buffer, at, limit);
        }
        return at;
    }

    /** Whether the preallocated part of an active segment begins here. */
    private static boolean isUnused(DirectBuffer buffer, int at, int limit) {
        for (int i = 0; i < Math.min(BatchDescriptor.HEADER_LENGTH, limit - at); i++) {
            if (buffer.getByte(at + i) != 0) {
                return false;
            }
        }
        return limit - at >= BatchDescriptor.HEADER_LENGTH;
    }

    private static long baseOf(DirectBuffer buffer, int at) {
        return BatchDescriptor.baseOffset(buffer, at);
    }
}
