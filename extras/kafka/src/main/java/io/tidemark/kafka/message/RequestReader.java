package io.tidemark.kafka.message;

import io.tidemark.text.LogText;
import io.tidemark.transport.Frame;
import io.tidemark.wire.WireFormatException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Decodes one request within limits. A field of one byte can become an object, and Kafka's collections take quadratic
 * time for equal keys, so the request's size bounds neither memory nor time.
 */
public final class RequestReader extends ByteBufferAccessor {
    /** An estimate that includes the field's share of the reply. */
    public static final int HEAP_BYTES_PER_FIELD = 32;

    private static final int FIELDS_PER_CHECK = 4096;
    private static final long DECODE_NS_MAX = TimeUnit.SECONDS.toNanos(2);

    private final int fieldsMax;
    private final NanoClock clock;
    private int fields;
    private long arrayBytes;
    private long startNs;

    public RequestReader(ByteBuffer bytes, int fieldsMax, NanoClock clock) {
        super(bytes);
        this.fieldsMax = fieldsMax;
        this.clock = clock;
    }

    /** Returns a view of the frame's bytes. */
    public static ByteBuffer bytesOf(Frame frame) {
        DirectBuffer buffer = frame.buffer();
        ByteBuffer whole = buffer.byteArray() != null ? ByteBuffer.wrap(buffer.byteArray()) : buffer.byteBuffer();
        return whole.slice(buffer.wrapAdjustment() + frame.payloadIndex(), frame.payloadLength());
    }

    public <M extends ApiMessage> M decode(M message, short version) {
        try {
            message.read(this, version);
            return message;
        } catch (RuntimeException e) {
            throw new WireFormatException("cannot decode " + message.getClass().getSimpleName() + ": version=" + version
                    + ", cause=" + LogText.escape(e));
        }
    }

    public long heapBytes() {
        return arrayBytes + (long) fields * HEAP_BYTES_PER_FIELD;
    }

    private void countField() {
        if (++fields % FIELDS_PER_CHECK != 0) {
            return;
        }
        if (fields == FIELDS_PER_CHECK) {
            startNs = clock.nanoTime();
        } else if (fields > fieldsMax || clock.nanoTime() - startNs > DECODE_NS_MAX) {
            throw new WireFormatException("too many fields: fields=" + fields + "; send smaller requests");
        }
    }

    @Override
    public byte readByte() {
        countField();
        return super.readByte();
    }

    @Override
    public short readShort() {
        countField();
        return super.readShort();
    }

    @Override
    public int readInt() {
        countField();
        return super.readInt();
    }

    @Override
    public long readLong() {
        countField();
        return super.readLong();
    }

    @Override
    public int readUnsignedVarint() {
        countField();
        return super.readUnsignedVarint();
    }

    @Override
    public byte[] readArray(int size) {
        arrayBytes += size;
        return super.readArray(size);
    }
}
