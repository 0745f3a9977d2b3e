package io.tidemark.transport;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.WireFormatException;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Splits a connection's byte stream into frames. Complete frames are delivered in place; a frame that spans reads is
 * copied once into a gather buffer.
 *
 * <p>While the sink is paused, incoming bytes are buffered. Reading is paused too, so this is at most a partial frame
 * plus one read.
 */
final class FrameAssembler {
    /** A gather buffer of at most this size is kept for the next frame; a larger one is left to the collector. */
    private static final int GATHER_KEPT_MAX = 1 << 20;

    private static final int GATHER_MIN = 2 * 1024;
    private static final int PART_BYTES_MIN = 4 * 1024;

    /** The first bytes of TLS and HTTP read as a larger length. */
    private static final int DIVIDED_BYTES_MAX = 256 << 20;

    final Framing framing;
    private final FrameSink sink;
    private final Frame frame = new Frame();
    private final MutableDirectBuffer gather = Buffers.empty();
    private int frameLengthMax;
    private int gathered;
    private boolean hasEnded;

    /** What remains of a request that is delivered in parts, and the size of its next part. */
    private int dividedBytes;

    private int partBytes;

    FrameAssembler(int frameLengthMax, FrameSink sink) {
        this(Framing.NATIVE, frameLengthMax, sink);
    }

    FrameAssembler(Framing framing, int frameLengthMax, FrameSink sink) {
        this.framing = framing;
        this.frameLengthMax = frameLengthMax;
        this.sink = sink;
    }

    /**
     * Consumes the next bytes. The chunk must be backed by a byte buffer or an array.
     *
     * @throws WireFormatException if a length is out of range; the caller must close the connection
     */
    void onBytes(DirectBuffer chunk, int index, int length) {
        final int at = onBytesExceptPartialFrame(chunk, index, length);
        if (at < index + length) {
            gather(chunk, at, index + length - at);
        }
    }

    /** Like {@link #onBytes}, but leaves the start of a new frame to the caller. Returns where it stopped. */
    int onBytesExceptPartialFrame(DirectBuffer chunk, int index, int length) {
        final int limit = index + length;
        int at = index;
        if (gathered > 0) {
            // New bytes can arrive after the sink resumed and before resume() is called: kept frames go first.
            resume();
        }
        if (gathered > 0 && sink.takesFrames()) {
            at = completeGathered(chunk, at, limit);
        }
        if (gathered == 0) {
            at = handOver(chunk, at, limit);
        }
        if (at < limit && (gathered > 0 || !sink.takesFrames())) {
            gather(chunk, at, limit - at);
            return limit;
        }
        return at;
    }

    /**
     * Delivers the complete frames that were buffered while the sink was paused.
     *
     * @throws WireFormatException as {@link #onBytes}
     */
    void resume() {
        final int at = handOver(gather, 0, gathered);
        final int left = gathered - at;
        if (left > 0 && at > 0) {
            gather.putBytes(0, gather, at, left);
        }
        gathered = left;
        shrink();
    }

    /** As {@link #resume}, after the last bytes of the stream. The sink can no longer pause the delivery. */
    void deliverRest() {
        hasEnded = true;
        resume();
    }

    /** Returns whether partial or undelivered frames are buffered. */
    boolean hasGathered() {
        return gathered > 0;
    }

    void frameLengthMax(int value) {
        frameLengthMax = value;
    }

    int gatheredBytes() {
        return gathered;
    }

    int capacity() {
        return gather.capacity();
    }

    /** Returns the full size of the first buffered frame if it is incomplete and its length is valid, otherwise 0. */
    int partialFrameBytes() {
        if (gathered < Integer.BYTES) {
            return 0;
        }
        final int frameLength = lengthAt(gather, 0);
        return frameLength > gathered - Integer.BYTES && frameLength <= frameLengthMax
                ? Integer.BYTES + frameLength
                : 0;
    }

    /** Frees the unused space of a buffer that is less than half full. */
    void trim() {
        if (gather.capacity() > 2 * gathered) {
            resize(gathered);
        }
    }

    /** Returns a copy of the buffered bytes and clears the buffer. */
    DirectBuffer takeGathered() {
        final byte[] taken = new byte[gathered];
        gather.getBytes(0, taken);
        gathered = 0;
        shrink();
        return Buffers.wrap(taken);
    }

    private int completeGathered(DirectBuffer chunk, int from, int limit) {
        int at = from;
        while (at < limit) {
            final int missing = gathered < Integer.BYTES ? Integer.BYTES - gathered : firstFrameEnd() - gathered;
            final int count = Math.min(missing, limit - at);
            gather(chunk, at, count);
            at += count;
            if (gathered >= Integer.BYTES && gathered == firstFrameEnd()) {
                // Clear first, so that the frame is not delivered twice whatever the handler does.
                gathered = 0;
                deliver(gather, 0, lengthAt(gather, 0));
                shrink();
                return at;
            }
        }
        return at;
    }

    private int firstFrameEnd() {
        final int frameLength = lengthAt(gather, 0);
        framing.check(frameLength, frameLengthMax);
        return Integer.BYTES + frameLength;
    }

    private int handOver(DirectBuffer source, int from, int limit) {
        int at = from;
        while (limit - at >= Integer.BYTES && (sink.takesFrames() || hasEnded)) {
            final int frameLength = lengthAt(source, at);
            framing.check(frameLength, frameLengthMax);
            if (limit - at - Integer.BYTES < frameLength) {
                break;
            }
            deliver(source, at, frameLength);
            at += Integer.BYTES + frameLength;
        }
        return at;
    }

    private void deliver(DirectBuffer source, int index, int frameLength) {
        if (dividedBytes > 0) {
            deliverPart(frame.wrap(source, index, 0, partBytes), dividedBytes - partBytes);
        } else if (framing == Framing.RAW && framing.length(source, index) > frameLength) {
            deliverPart(framing.wrap(frame, source, index, frameLength), framing.length(source, index) - frameLength);
        } else {
            sink.onFrame(framing.wrap(frame, source, index, frameLength));
        }
    }

    private void deliverPart(Frame part, int bytesToFollow) {
        dividedBytes = bytesToFollow;
        try {
            sink.onFrame(part.followedBy(bytesToFollow));
        } finally {
            // No part is shorter than a length field.
            final int wanted =
                    Math.max(PART_BYTES_MIN, Math.min(frameLengthMax - PART_BYTES_MIN, part.nextPartBytes()));
            partBytes = bytesToFollow - wanted <= Integer.BYTES ? bytesToFollow : wanted;
        }
    }

    /** Returns the size of the next frame or part, without four bytes for a length field. */
    private int lengthAt(DirectBuffer source, int index) {
        if (dividedBytes > 0) {
            return partBytes - Integer.BYTES;
        }
        final int length = framing.length(source, index);
        final boolean isDivided = length > frameLengthMax
                && length <= DIVIDED_BYTES_MAX
                && framing == Framing.RAW
                && frameLengthMax > MemoryAccount.SMALL_FRAME_BYTES;
        return isDivided ? PART_BYTES_MIN : length;
    }

    private void gather(DirectBuffer chunk, int index, int length) {
        ensureCapacity(gathered + length);
        gather.putBytes(gathered, chunk, index, length);
        gathered += length;
    }

    private void ensureCapacity(int needed) {
        if (needed <= gather.capacity()) {
            return;
        }
        // Grow with the bytes received, not with the length that the peer declares.
        final int doubled = Math.max(GATHER_MIN, Math.max(needed, 2 * gather.capacity()));
        final int frameBytes = partialFrameBytes();
        resize(frameBytes >= needed ? Math.min(doubled, Math.max(frameBytes, GATHER_KEPT_MAX)) : doubled);
    }

    private void resize(int capacity) {
        final byte[] resized = new byte[capacity];
        gather.getBytes(0, resized, 0, gathered);
        gather.wrap(resized);
    }

    private void shrink() {
        if (gathered == 0 && gather.capacity() > GATHER_KEPT_MAX) {
            gather.wrap(new byte[0]);
        }
    }
}
