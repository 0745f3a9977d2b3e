package io.tidemark.transport;

import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.FrameDescriptor;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A flyweight over a received frame, valid only during {@link ConnectionHandler#onFrame}.
 *
 * <p>{@link #buffer()} is backed by a {@code byteBuffer()} or a {@code byteArray()}, so checksums can be computed in
 * place. Buffer index {@code i} is index {@code i + buffer().wrapAdjustment()} of either.
 */
public final class Frame {
    private DirectBuffer buffer = Buffers.empty();
    private int headerIndex;
    private int headerLength;
    private int payloadLength;
    private @Nullable LogSlice lease;
    private int bytesToFollow;
    private int nextPartBytes;

    /**
     * Wraps a frame whose lengths are already validated. {@code index} is that of the header, after the length fields.
     */
    public Frame wrap(DirectBuffer source, int index, int headerBytes, int payloadBytes) {
        buffer = source;
        headerIndex = index;
        headerLength = headerBytes;
        payloadLength = payloadBytes;
        lease = null;
        bytesToFollow = 0;
        nextPartBytes = 0;
        return this;
    }

    /** Returns a deep copy that stays valid after the callback. */
    public Frame copy() {
        byte[] bytes = new byte[headerLength + payloadLength];
        buffer.getBytes(headerIndex, bytes);
        return new Frame().wrap(Buffers.wrap(bytes), 0, headerLength, payloadLength);
    }

    /** Returns the underlying buffer, which may also hold other frames. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the index of the SBE message header in {@link #buffer()}. */
    public int headerIndex() {
        return headerIndex;
    }

    public int headerLength() {
        return headerLength;
    }

    public int payloadIndex() {
        return headerIndex + headerLength;
    }

    public int payloadLength() {
        return payloadLength;
    }

    /** Returns the template id as received, which may be unknown. */
    public int templateId() {
        return FrameDescriptor.templateId(buffer, headerIndex);
    }

    /** Returns how much of the request follows in further frames; see {@link RawConnection}. */
    public int bytesToFollow() {
        return bytesToFollow;
    }

    Frame followedBy(int bytes) {
        bytesToFollow = bytes;
        return this;
    }

    /** Asks for the size of the next part. It has at least a few kilobytes, unless it is the last. */
    public void nextPartBytes(int bytes) {
        nextPartBytes = bytes;
    }

    int nextPartBytes() {
        return nextPartBytes;
    }

    /** Sets the batches of an in-process reply, which has no payload in {@link #buffer()}. */
    public void lease(LogSlice slice) {
        lease = slice;
    }

    /** The batches of an in-process reply, or null. A handler keeps them with {@link LogSlice#transferTo}. */
    public @Nullable LogSlice lease() {
        return lease;
    }
}
