package io.tidemark.wire;

import java.nio.ByteOrder;
import org.agrona.DirectBuffer;
import org.jetbrains.annotations.ApiStatus;

/**
 * Layout of a frame, the unit of the stream between two processes.
 *
 * <pre>
 *   0                   1                   2                   3
 *   0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *  +---------------------------------------------------------------+
 *  |                 frameLength (bytes after this field)          |
 *  +---------------------------------------------------------------+
 *  |                 headerLength                                  |
 *  +---------------------------------------------------------------+
 *  |                 header: SBE message header + message         ...
 *  +---------------------------------------------------------------+
 *  |                 payload: record batches, untouched           ...
 *  +---------------------------------------------------------------+
 * </pre>
 *
 * Both lengths are little-endian. The payload is frameLength − 4 − headerLength bytes, maybe none.
 */
@ApiStatus.Internal
public final class FrameDescriptor {
    /** Byte order of the lengths and of all message headers. */
    public static final ByteOrder BYTE_ORDER = ByteOrder.LITTLE_ENDIAN;

    public static final int FRAME_LENGTH_OFFSET = 0;

    public static final int HEADER_LENGTH_OFFSET = 4;

    public static final int HEADER_OFFSET = 8;

    /** The length of the SBE message header alone. */
    public static final int HEADER_LENGTH_MIN = 8;

    /** Largest frame length accepted and sent, unless configured otherwise: 16 MiB. */
    public static final int FRAME_LENGTH_MAX_DEFAULT = 16 * 1024 * 1024;

    /**
     * The protocol version in Hello, which must match on both sides. Adding fields raises only the schema version in
     * each message header.
     */
    public static final int PROTOCOL_VERSION = 1;

    private static final int TEMPLATE_ID_OFFSET = 2;
    private static final int VERSION_OFFSET = 6;

    private FrameDescriptor() {}

    /** Returns the value of the frame length field, as a long because the sum may overflow an int. */
    public static long frameLength(int headerLength, long payloadLength) {
        return Integer.BYTES + (long) headerLength + payloadLength;
    }

    /** Validates a frame length. Call this before allocating memory for the frame. */
    public static void checkFrameLength(int frameLength, int frameLengthMax) {
        if (frameLength < Integer.BYTES + HEADER_LENGTH_MIN || frameLength > frameLengthMax) {
            throw new WireFormatException("frame length out of range: frameLength=" + frameLength + ", allowed="
                    + (Integer.BYTES + HEADER_LENGTH_MIN) + ".." + frameLengthMax
                    + "; the peer uses another protocol or sent an oversized frame; Kafka clients need kafka.port");
        }
    }

    /** Validates that the header fits in a frame whose length is already validated. */
    public static void checkHeaderLength(int headerLength, int frameLength) {
        if (headerLength < HEADER_LENGTH_MIN || headerLength > frameLength - Integer.BYTES) {
            throw new WireFormatException("frame header length out of range: headerLength=" + headerLength
                    + ", allowed=" + HEADER_LENGTH_MIN + ".." + (frameLength - Integer.BYTES) + ", frameLength="
                    + frameLength);
        }
    }

    /** Returns the template id, known or not, of the SBE message header at the index. */
    public static int templateId(DirectBuffer buffer, int headerIndex) {
        return buffer.getShort(headerIndex + TEMPLATE_ID_OFFSET, BYTE_ORDER) & 0xFFFF;
    }

    /** Returns the sender's schema version from the SBE message header at the index. */
    public static int schemaVersion(DirectBuffer buffer, int headerIndex) {
        return buffer.getShort(headerIndex + VERSION_OFFSET, BYTE_ORDER) & 0xFFFF;
    }
}
