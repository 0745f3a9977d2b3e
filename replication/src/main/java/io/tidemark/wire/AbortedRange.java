package io.tidemark.wire;

import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import io.tidemark.wire.sbe.ConsumeReplyEncoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The offsets in a consume reply between which a producer's transactional batches are aborted. */
public record AbortedRange(long producerId, long firstOffset, long endOffset) {
    private static final int BYTES = 3 * Long.BYTES;
    private static final byte[] NONE = {};

    public static void encode(List<AbortedRange> ranges, ConsumeReplyEncoder reply) {
        byte[] bytes = ranges.isEmpty() ? NONE : new byte[ranges.size() * BYTES];
        if (bytes.length > 0) {
            ByteBuffer out = ByteBuffer.wrap(bytes).order(FrameDescriptor.BYTE_ORDER);
            ranges.forEach(range ->
                    out.putLong(range.producerId).putLong(range.firstOffset).putLong(range.endOffset));
        }
        reply.putAborted(bytes, 0, bytes.length);
    }

    /** The reply's message must not have been read. */
    public static List<AbortedRange> decode(ConsumeReplyDecoder reply) {
        reply.skipMessage();
        int length = reply.abortedLength();
        if (length == 0) {
            return List.of();
        }
        ByteBuffer in = ByteBuffer.allocate(length).order(FrameDescriptor.BYTE_ORDER);
        reply.getAborted(in.array(), 0, length);
        List<AbortedRange> ranges = new ArrayList<>();
        while (in.remaining() >= BYTES) {
            ranges.add(new AbortedRange(in.getLong(), in.getLong(), in.getLong()));
        }
        return ranges;
    }
}
