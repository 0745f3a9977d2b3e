package io.tidemark.transport;

import static io.tidemark.wire.FrameDescriptor.HEADER_OFFSET;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.tidemark.log.LogSlice;
import io.tidemark.wire.FrameDescriptor;
import java.util.ArrayDeque;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a connection's outgoing frames. Headers and small payloads are copied into chunks. Large log slices are
 * queued in place between the chunks and sent in the same gathering write.
 *
 * <p>A chunk passed to Netty has two references. It can be reused once Netty has written it and released its reference.
 */
final class SendBuffer {
    /** Slices up to this length are copied: that costs less than one more element of a gathering write. */
    static final int COPY_MAX = 16 * 1024;

    private final Channel channel;
    private final ChunkPool pool;
    private final ArrayDeque<ByteBuf> handedOver = new ArrayDeque<>();
    private final ArrayDeque<LogSlice> idleSlices = new ArrayDeque<>();
    private @Nullable ByteBuf current;
    private boolean dirty;
    private int slicesInFlight;
    private long completedWrites;

    SendBuffer(Channel channel, ChunkPool pool) {
        this.channel = channel;
        this.pool = pool;
    }

    /** Writes the length fields and the header. The caller must append the payload next. */
    void beginFrame(DirectBuffer header, int index, int length, int payloadLength) {
        final ByteBuf chunk = room(HEADER_OFFSET);
        chunk.writeIntLE((int) FrameDescriptor.frameLength(length, payloadLength));
        chunk.writeIntLE(length);
        copy(header, index, length);
    }

    void copy(DirectBuffer source, int index, int length) {
        int from = index;
        int left = length;
        while (left > 0) {
            final ByteBuf chunk = room(1);
            final int count = Math.min(left, chunk.writableBytes());
            // The byte buffer is Netty's own view of the chunk, so nothing is allocated.
            source.getBytes(from, chunk.internalNioBuffer(chunk.writerIndex(), count), count);
            chunk.writerIndex(chunk.writerIndex() + count);
            from += count;
            left -= count;
        }
        dirty = true;
    }

    /** Appends a slice and takes over its lease. */
    void add(LogSlice slice) {
        if (slice.length() <= COPY_MAX) {
            copy(slice.buffer(), slice.index(), slice.length());
            slice.close();
            return;
        }
        handOverCurrent();
        final LogSlice idle = idleSlices.pollFirst();
        final LogSlice mine = idle != null ? idle : new LogSlice();
        slice.transferTo(mine);
        final ChannelPromise written = channel.newPromise();
        slicesInFlight++;
        written.addListener(done -> {
            slicesInFlight--;
            completedWrites++;
            mine.close();
            idleSlices.addFirst(mine);
        });
        final ChannelFuture unused = channel.write(Unpooled.wrappedBuffer(mine.byteBuffer()), written);
        dirty = true;
    }

    void flush() {
        if (!dirty) {
            return;
        }
        dirty = false;
        handOverCurrent();
        channel.flush();
        reclaim();
    }

    /** Returns the number of chunks and slices written so far. */
    long completedWrites() {
        reclaim();
        return completedWrites;
    }

    long chunkBytes() {
        reclaim();
        return (handedOver.size() + (current == null ? 0L : 1L)) * ChunkPool.CHUNK_BYTES;
    }

    boolean hasWritesInFlight() {
        return slicesInFlight > 0 || !handedOver.isEmpty();
    }

    /** Recycles the chunks that have been written. */
    void reclaim() {
        ByteBuf first = handedOver.peekFirst();
        while (first != null && first.refCnt() == 1) {
            handedOver.pollFirst();
            completedWrites++;
            pool.recycle(first);
            first = handedOver.peekFirst();
        }
    }

    /** Releases all chunks. The channel must be closed, so that Netty holds no references. */
    void release() {
        if (current != null) {
            pool.recycle(current);
            current = null;
        }
        reclaim();
    }

    private ByteBuf room(int bytes) {
        ByteBuf chunk = current;
        if (chunk != null && chunk.writableBytes() >= bytes) {
            return chunk;
        }
        handOverCurrent();
        reclaim();
        chunk = pool.acquire();
        current = chunk;
        return chunk;
    }

    private void handOverCurrent() {
        final ByteBuf chunk = current;
        if (chunk == null) {
            return;
        }
        current = null;
        handedOver.addLast(chunk);
        final ChannelFuture unused = channel.write(chunk.retain(), channel.voidPromise());
    }
}
