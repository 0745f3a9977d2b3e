package io.tidemark.wire;

import static io.tidemark.wire.FrameDescriptor.BYTE_ORDER;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.sbe.MessageHeaderDecoder;
import java.util.SplittableRandom;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jetbrains.annotations.ApiStatus;

/**
 * Rewrites messages as a later schema version might, with random bytes after each block and at the end. The simulator
 * uses it to test forward compatibility.
 */
@ApiStatus.Internal
public final class LaterVersion {
    private static final int MORE_BYTES_MAX = 9;

    private final DirectBuffer source;
    private final SplittableRandom random;
    private final MutableDirectBuffer target = Buffers.expandable(128);
    private int from;
    private int to;

    private LaterVersion(DirectBuffer source, int index, SplittableRandom random) {
        this.source = source;
        this.from = index;
        this.random = random;
    }

    /** Returns the extended message. Both the input range and the result include the message header. */
    public static byte[] of(DirectBuffer source, int index, int length, SplittableRandom random) {
        LaterVersion later = new LaterVersion(source, index, random);
        later.putMessage();
        if (later.from != index + length) {
            throw new IllegalArgumentException("incomplete message: length=" + length);
        }
        byte[] message = new byte[later.to];
        later.target.getBytes(0, message);
        return message;
    }

    private void putMessage() {
        MessageShape shape = MessageShape.all().get(FrameDescriptor.templateId(source, from) - 1);
        int more = 1 + random.nextInt(MORE_BYTES_MAX);
        int version = FrameDescriptor.schemaVersion(source, from);
        copy(MessageHeaderDecoder.ENCODED_LENGTH);
        target.putShort(0, (short) (shape.blockLength() + more), BYTE_ORDER);
        target.putShort(6, (short) (version + 1), BYTE_ORDER);
        putBlock(shape, more);
        add(random.nextInt(MORE_BYTES_MAX));
    }

    private void putBlock(MessageShape shape, int more) {
        copy(shape.blockLength());
        add(more);
        for (MessageShape group : shape.groups()) {
            int entries = source.getShort(from + 2, BYTE_ORDER) & 0xFFFF;
            int moreInEntry = random.nextInt(MORE_BYTES_MAX);
            target.putShort(to, (short) (group.blockLength() + moreInEntry), BYTE_ORDER);
            target.putShort(to + 2, (short) entries, BYTE_ORDER);
            from += 4;
            to += 4;
            for (int i = 0; i < entries; i++) {
                putBlock(group, moreInEntry);
            }
        }
        for (int i = 0; i < shape.data().size(); i++) {
            copy(4 + source.getInt(from, BYTE_ORDER));
        }
    }

    private void copy(int length) {
        target.putBytes(to, source, from, length);
        from += length;
        to += length;
    }

    private void add(int length) {
        for (int i = 0; i < length; i++) {
            target.putByte(to++, (byte) random.nextInt());
        }
    }
}
