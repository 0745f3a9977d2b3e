package io.tidemark.wire;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import io.tidemark.wire.sbe.ConsumeReplyEncoder;
import org.agrona.MutableDirectBuffer;
import org.jetbrains.annotations.ApiStatus;

/**
 * The ranges of offsets in a consume reply in which a producer's transactional batches are aborted, in the order of
 * their first offsets. Not thread-safe.
 */
@ApiStatus.Internal
public final class AbortedRanges {
    private static final int FIRST_OFFSET = Long.BYTES;
    private static final int END_OFFSET = 2 * Long.BYTES;
    private static final int BYTES = 3 * Long.BYTES;

    private final MutableDirectBuffer bytes = Buffers.expandable(0);
    private int size;

    /** The reply's message must not have been read. */
    public static AbortedRanges decode(ConsumeReplyDecoder reply) {
        reply.skipMessage();
        AbortedRanges ranges = new AbortedRanges();
        int length = reply.abortedLength();
        if (length > 0) {
            ranges.bytes.checkLimit(length);
            ranges.size = reply.getAborted(ranges.bytes.byteArray(), 0, length) / BYTES;
        }
        return ranges;
    }

    public void encode(ConsumeReplyEncoder reply) {
        reply.putAborted(bytes.byteArray(), 0, size * BYTES);
    }

    public void clear() {
        size = 0;
    }

    /** The end is exclusive. */
    public void add(long producerId, long firstOffset, long endOffset) {
        bytes.putLong(size * BYTES + END_OFFSET, endOffset, FrameDescriptor.BYTE_ORDER);
        bytes.putLong(size * BYTES + FIRST_OFFSET, firstOffset, FrameDescriptor.BYTE_ORDER);
        bytes.putLong(size * BYTES, producerId, FrameDescriptor.BYTE_ORDER);
        size++;
    }

    /** Removes the ranges that begin at or after an offset. */
    public void truncate(long offset) {
        while (size > 0 && firstOffset(size - 1) >= offset) {
            size--;
        }
    }

    public int size() {
        return size;
    }

    public long producerId(int index) {
        return bytes.getLong(index * BYTES, FrameDescriptor.BYTE_ORDER);
    }

    public long firstOffset(int index) {
        return bytes.getLong(index * BYTES + FIRST_OFFSET, FrameDescriptor.BYTE_ORDER);
    }

    public long endOffset(int index) {
        return bytes.getLong(index * BYTES + END_OFFSET, FrameDescriptor.BYTE_ORDER);
    }
}
