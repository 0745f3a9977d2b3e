package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.tidemark.log.memory.Buffers;
import org.agrona.MutableDirectBuffer;

/**
 * The private read buffer of a connection that receives large replies. A partial frame stays in it and the next read
 * continues after it, so fetched batches go from the socket to the log without a copy. Transport thread only.
 */
final class ReplyBuffer {
    /** The usual size of a fetch. */
    static final int PAYLOAD_BYTES = 1024 * 1024;

    /** Room for a reply's header, and for a last batch that exceeds the requested size. */
    static final int SPARE_BYTES = 256 * 1024;

    /** The standard capacity. */
    static final int CAPACITY = PAYLOAD_BYTES + SPARE_BYTES;

    /** A connection gets a buffer when a frame of at least this size spans reads. */
    static final int FRAME_BYTES_MIN = 64 * 1024;

    private final ByteBuf bytes;
    private final MutableDirectBuffer view;
    private int kept;

    ReplyBuffer(ByteBufAllocator allocator, int capacity) {
        bytes = allocator.directBuffer(capacity, capacity);
        view = Buffers.wrap(bytes.nioBuffer(0, capacity));
    }

    int capacity() {
        return view.capacity();
    }

    /** Returns false while it holds the start of a frame. */
    boolean isEmpty() {
        return kept == 0;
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
        if (end - consumed == capacity()) {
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
            bytes.setIndex(kept, kept).writeBytes(source, Math.min(source.readableBytes(), capacity() - kept));
            deliverTo(assembler);
        }
    }

    void release() {
        bytes.release();
    }
}
