package io.tidemark.transport;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import java.util.ArrayDeque;

/**
 * Allocates heap buffers for the TLS records of one transport, on its thread. A record passes through four short-lived
 * buffers, for which Netty's pool would take locks and record stack traces. A buffer may be larger than requested.
 */
final class RecordAllocator extends AbstractByteBufAllocator {
    /** Holds a full record of any default cipher suite. */
    static final int ARRAY_BYTES = 17 * 1024;

    /** Covers one write of {@link TlsSendQueue}. */
    static final int FREE_MAX = 16;

    /** A write of short records has many of them, so they get arrays of their own size. */
    private static final int POOLED_BYTES_MIN = 2 * 1024;

    private final Thread owner = Thread.currentThread();
    private final ArrayDeque<byte[]> free = new ArrayDeque<>();

    @Override
    protected ByteBuf newHeapBuffer(int capacity, int capacityMax) {
        if (capacity < POOLED_BYTES_MIN || capacity > ARRAY_BYTES || capacityMax < ARRAY_BYTES) {
            return new RecordBuffer(new byte[capacity], capacityMax).clear();
        }
        final byte[] idle = free.pollFirst();
        return new RecordBuffer(idle == null ? new byte[ARRAY_BYTES] : idle, capacityMax).clear();
    }

    @Override
    protected ByteBuf newDirectBuffer(int capacity, int capacityMax) {
        return UnpooledByteBufAllocator.DEFAULT.directBuffer(capacity, capacityMax);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return false;
    }

    private final class RecordBuffer extends UnpooledHeapByteBuf {
        RecordBuffer(byte[] array, int capacityMax) {
            super(RecordAllocator.this, array, capacityMax);
        }

        @Override
        protected void freeArray(byte[] array) {
            // After a handover, another transport releases the partial record.
            if (owner.equals(Thread.currentThread()) && array.length == ARRAY_BYTES && free.size() < FREE_MAX) {
                free.addFirst(array);
            }
        }
    }
}
