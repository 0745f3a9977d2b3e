package io.tidemark.transport;

import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which outbound connections of a transport get a {@link ReplyBuffer}, and how large. A few get one of the
 * standard size without charge. All further capacity counts against the broker's {@link ReplyMemory}. Transport thread
 * only.
 */
final class ReplyBuffers {
    private static final int STANDARD_BUFFERS_MAX = 4;

    /** Capacity changes in these steps, so that small changes of the budget replace no buffer. */
    private static final int STEP_BYTES = 256 * 1024;

    /** The least that a connection may request, however many there are. */
    private static final int PAYLOAD_BYTES_MIN = 128 * 1024;

    private final ByteBufAllocator allocator;
    private final @Nullable ReplyMemory budget;
    private long standardMax;
    private int standardCount;
    private int fetchers;
    private boolean hasFailed;

    ReplyBuffers(ByteBufAllocator allocator, long directMemoryMax, @Nullable ReplyMemory budget) {
        this.allocator = allocator;
        this.budget = budget;
        this.standardMax = Math.min(STANDARD_BUFFERS_MAX, directMemoryMax / 16 / ReplyBuffer.CAPACITY);
    }

    Holder newHolder() {
        return new Holder();
    }

    private @Nullable ReplyBuffer allocate(int capacity) {
        try {
            return new ReplyBuffer(allocator, capacity);
        } catch (OutOfMemoryError e) {
            // Replies arrive without a buffer too, and each failed attempt stalls the thread.
            hasFailed = true;
            standardMax = standardCount;
            return null;
        }
    }

    /** One connection's buffer and its part of the budget. */
    final class Holder {
        private @Nullable ReplyBuffer buffer;
        /** The capacity that is not charged: that of a standard buffer, or 0. */
        private int freeBytes;

        private boolean isFetcher;
        private boolean isGrowing;

        @Nullable
        ReplyBuffer buffer() {
            return buffer;
        }

        /** Takes a standard buffer if the connection has no buffer and the transport is below its limit. */
        void acquire() {
            if (buffer == null && standardCount < standardMax) {
                buffer = allocate(ReplyBuffer.CAPACITY);
                if (buffer != null) {
                    freeBytes = ReplyBuffer.CAPACITY;
                    standardCount++;
                }
            }
        }

        /** See {@link Connection#reserveReply}. */
        int reserve(int payloadBytes) {
            final ReplyMemory memory = budget;
            if (memory == null) {
                return Math.min(payloadBytes, ReplyBuffer.PAYLOAD_BYTES);
            }
            if (!isFetcher) {
                isFetcher = true;
                fetchers++;
                memory.fetchers().incrementAndGet();
            }
            setGrowing(memory, payloadBytes > ReplyBuffer.PAYLOAD_BYTES);
            if ((isGrowing || capacity() > freeBytes) && !hasFailed && (buffer == null || buffer.isEmpty())) {
                resize(memory, payloadBytes);
            }
            if (buffer != null) {
                return Math.min(payloadBytes, capacity() - ReplyBuffer.SPARE_BYTES);
            }
            // Without a buffer, a reply is gathered on the heap.
            final long share = fetchers <= standardMax ? Long.MAX_VALUE : memory.bytesPerFetcher();
            return (int)
                    Math.min(Math.min(payloadBytes, ReplyBuffer.PAYLOAD_BYTES), Math.max(PAYLOAD_BYTES_MIN, share));
        }

        private void resize(ReplyMemory memory, int payloadBytes) {
            final int held = capacity() - freeBytes;
            int wanted = isGrowing ? payloadBytes + ReplyBuffer.SPARE_BYTES + STEP_BYTES - 1 : freeBytes;
            if (isGrowing && 2L * payloadBytes + ReplyBuffer.SPARE_BYTES >= capacity()) {
                // A size that was halved once often doubles again.
                wanted = Math.max(wanted, capacity());
            }
            final int granted = (int) memory.chargeFetchBuffer(held, wanted / STEP_BYTES * STEP_BYTES - freeBytes);
            final int usable = (freeBytes + granted) / STEP_BYTES * STEP_BYTES;
            final int next = usable > ReplyBuffer.CAPACITY ? usable : freeBytes;
            if (next != capacity()) {
                replace(next);
            }
            memory.releaseFetchBuffer(granted - (capacity() - freeBytes));
        }

        private void replace(int capacity) {
            final ReplyBuffer next = capacity == 0 ? null : allocate(capacity);
            if (next != null || capacity == 0) {
                if (buffer != null) {
                    buffer.release();
                }
                buffer = next;
            }
        }

        private void setGrowing(ReplyMemory memory, boolean value) {
            if (isGrowing != value) {
                isGrowing = value;
                memory.growingFetchers().addAndGet(value ? 1 : -1);
            }
        }

        private int capacity() {
            return buffer == null ? 0 : buffer.capacity();
        }

        /** A broker calls this once, after the last read. A client may acquire a buffer again. */
        void release() {
            if (isFetcher && budget != null) {
                fetchers--;
                budget.fetchers().decrementAndGet();
                setGrowing(budget, false);
                budget.releaseFetchBuffer(capacity() - freeBytes);
            }
            standardCount -= freeBytes > 0 ? 1 : 0;
            freeBytes = 0;
            replace(0);
        }
    }
}
