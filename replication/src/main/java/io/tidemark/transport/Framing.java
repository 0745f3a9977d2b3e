package io.tidemark.transport;

import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.WireFormatException;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;

/** How a byte stream is divided into frames. */
enum Framing {
    /** Tidemark's own layout: see {@link FrameDescriptor}. */
    NATIVE {
        @Override
        int length(DirectBuffer source, int index) {
            return source.getInt(index, FrameDescriptor.BYTE_ORDER);
        }

        @Override
        void check(int length, int lengthMax) {
            FrameDescriptor.checkFrameLength(length, lengthMax);
        }

        @Override
        Frame wrap(Frame frame, DirectBuffer source, int index, int length) {
            final int headerLength =
                    source.getInt(index + FrameDescriptor.HEADER_LENGTH_OFFSET, FrameDescriptor.BYTE_ORDER);
            FrameDescriptor.checkHeaderLength(headerLength, length);
            return frame.wrap(
                    source, index + FrameDescriptor.HEADER_OFFSET, headerLength, length - Integer.BYTES - headerLength);
        }
    },

    /** A big-endian length and that many bytes, which are all payload. */
    RAW {
        @Override
        int length(DirectBuffer source, int index) {
            return source.getInt(index, ByteOrder.BIG_ENDIAN);
        }

        @Override
        void check(int length, int lengthMax) {
            if (length < 1 || length > lengthMax) {
                throw new WireFormatException("request size out of range: bytes=" + length + ", allowed=1.." + lengthMax
                        + "; the peer uses another protocol or sent an oversized request");
            }
        }

        @Override
        Frame wrap(Frame frame, DirectBuffer source, int index, int length) {
            return frame.wrap(source, index + Integer.BYTES, 0, length);
        }
    };

    /** Reads the length field, which does not count itself. */
    abstract int length(DirectBuffer source, int index);

    abstract void check(int length, int lengthMax);

    abstract Frame wrap(Frame frame, DirectBuffer source, int index, int length);
}
