package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The private read buffer of a connection that receives large replies. A partial frame stays in it and the next read
 * continues after it, so fetched batches go from the socket to the log without a copy. Transport thread only.
 */
final class ReplyBuffer {
    /** Holds a fetch reply of the default size, with its header and a last batch that exceeds the size. */
    static final int CAPACITY = (1024 + 256) * 1024;

    /** A connection gets a buffer when a frame of at least this size spans reads. */
    static final int FRAME_BYTES_MIN = 64 * 1024;

    /** Further connections of a transport keep using its {@link ReceiveBuffer}. */
    static final int PER_TRANSPORT_MAX = 4;

    private final ByteBuf bytes;
    private final UnsafeBuffer view;
    private int kept;

    ReplyBuffer(ByteBufAllocator allocator) {
        bytes = allocator.directBuffer(CAPACITY, CAPACITY);
        view = new UnsafeBuffer(bytes.nioBuffer(0, CAPACITY));
    }

    /** Returns the buffer for the next read, which must release it. */
    ByteBuf lend() {
        return bytes.setIndex(kept, kept).retain();
    }

    /** Passes what was read to the assembler, and keeps a partial last frame unless it fills the buffer. */
    void deliverTo(FrameAssembler assembler) {
        final int end = bytes.writerIndex();
        kept = 0;
        final int consumed = assembler.onBytesExceptPartialFrame(view, 0, end);
        if (end - consumed == CAPACITY) {
            assembler.onBytes(view, 0, end);
            return;
        }
        kept = end - consumed;
        if (consumed > 0 && kept > 0) {
            view.putBytes(0, view, consumed, kept);
        }
    }

    /** Like a read of these bytes followed by {@link #deliverTo}. */
    void copyAndDeliver(ByteBuf source, FrameAssembler assembler) {
        while (source.isReadable()) {
            bytes.setIndex(kept, kept).writeBytes(source, Math.min(source.readableBytes(), CAPACITY - kept));
            deliverTo(assembler);
        }
    }

    void release() {
        bytes.release();
    }
}
