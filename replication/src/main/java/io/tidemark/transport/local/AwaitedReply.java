package io.tidemark.transport.local;

import io.tidemark.transport.Frame;
import io.tidemark.wire.FrameDescriptor;

/** A reply for which the lane unparks another thread instead of waking the client's. */
public final class AwaitedReply {
    private static final int CORRELATION_ID_INDEX = 8;

    final Thread thread = Thread.currentThread();

    private final LocalChannel channel;
    private final long correlationId;

    AwaitedReply(LocalChannel channel, long correlationId) {
        this.channel = channel;
        this.correlationId = correlationId;
    }

    boolean is(LocalMessage reply) {
        Frame frame = reply.frame();
        return frame.headerLength() >= CORRELATION_ID_INDEX + Long.BYTES
                && frame.buffer().getLong(frame.headerIndex() + CORRELATION_ID_INDEX, FrameDescriptor.BYTE_ORDER)
                        == correlationId;
    }

    /** Whether the lane has queued the reply. */
    public boolean hasArrived() {
        return channel.awaited.get() != this;
    }

    /** Ends the wait. If this returns true, the reply has arrived, and the caller must take it or wake the client. */
    public boolean end() {
        return !channel.awaited.compareAndSet(this, null);
    }
}
