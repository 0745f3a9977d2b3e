package io.tidemark.kafka.message;

import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import io.tidemark.transport.RawConnection;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.BaseRecords;

/** A reply as heap bytes and log slices, which are passed to the socket only as fast as the client reads. */
public final class EncodedReply extends ByteBufferAccessor {
    private static final int WRITE_BYTES_MAX = 64 * 1024;

    /** Each is a ByteBuffer or a LogSlice. */
    private final ArrayDeque<Object> parts = new ArrayDeque<>(2);

    private int partStart;
    private long heapBytes;

    private EncodedReply(int bufferedBytes, int totalBytes) {
        super(ByteBuffer.allocate(Integer.BYTES + bufferedBytes).putInt(totalBytes));
        heapBytes = bufferedBytes;
    }

    public static EncodedReply of(int correlationId, boolean hasTaggedHeader, ApiMessage body, short version) {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        size.addBytes(Integer.BYTES + (hasTaggedHeader ? 1 : 0));
        body.addSize(size, cache, version);
        EncodedReply reply = new EncodedReply(size.sizeExcludingZeroCopy(), size.totalSize());
        reply.writeInt(correlationId);
        if (hasTaggedHeader) {
            reply.writeUnsignedVarint(0);
        }
        body.write(reply, cache, version);
        reply.endPart();
        return reply;
    }

    public static EncodedReply withoutHeader(byte[] bytes) {
        EncodedReply reply = new EncodedReply(bytes.length, bytes.length);
        reply.writeByteArray(bytes);
        reply.endPart();
        return reply;
    }

    @Override
    public void writeRecords(BaseRecords records) {
        if (!(records instanceof SliceRecords leased)) {
            super.writeRecords(records);
        } else if (leased.sizeInBytes() > 0) {
            endPart();
            parts.addAll(leased.slices());
        }
    }

    @Override
    public void writeByteBuffer(ByteBuffer bytes) {
        if (bytes.hasRemaining()) {
            endPart();
            parts.add(bytes.duplicate());
            heapBytes += bytes.remaining();
        }
    }

    private void endPart() {
        int end = buffer().position();
        if (end > partStart) {
            parts.add(buffer().slice(partStart, end - partStart));
            partStart = end;
        }
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** Returns whether all parts have been written. */
    public boolean writeTo(RawConnection socket) {
        while (!parts.isEmpty() && makeRoom(socket)) {
            if (parts.getFirst() instanceof ByteBuffer bytes) {
                int count = Math.min(bytes.remaining(), WRITE_BYTES_MAX);
                socket.write(Buffers.wrap(bytes), bytes.position(), count);
                if (!bytes.position(bytes.position() + count).hasRemaining()) {
                    parts.removeFirst();
                }
            } else {
                socket.write((LogSlice) parts.removeFirst());
            }
        }
        return parts.isEmpty();
    }

    /** Lanes change the result too. Only a socket that is full after a flush reports that it has room again. */
    private static boolean makeRoom(RawConnection socket) {
        if (socket.isWritable()) {
            return true;
        }
        socket.flush();
        return socket.isWritable();
    }
}
