package io.tidemark.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jetbrains.annotations.ApiStatus;

/**
 * A record that caused its batch to be rejected. A list of them is the payload of the produce reply.
 *
 * @param index the record's position in the batch, from 0
 */
@ApiStatus.Internal
public record RecordError(int index, String message) {
    /**
     * The message for a missing key, by which a producer tells it from an invalid timestamp in the same batch. Released
     * clients compare this text, so it is part of the protocol.
     */
    public static final String NO_KEY = "a compacted topic requires keys, but field=key of the record is null";

    /** Encodes each error as its index, the length of its message, and the message in UTF-8. */
    public static byte[] encode(List<RecordError> errors) {
        List<byte[]> messages = errors.stream()
                .map(error -> error.message.getBytes(StandardCharsets.UTF_8))
                .toList();
        ByteBuffer bytes = ByteBuffer.allocate(messages.stream()
                        .mapToInt(message -> 2 * Integer.BYTES + message.length)
                        .sum())
                .order(FrameDescriptor.BYTE_ORDER);
        for (int i = 0; i < errors.size(); i++) {
            bytes.putInt(errors.get(i).index).putInt(messages.get(i).length).put(messages.get(i));
        }
        return bytes.array();
    }

    /** Decodes the first {@code countMax} errors. */
    public static List<RecordError> decode(DirectBuffer buffer, int index, int length, int countMax) {
        List<RecordError> errors = new ArrayList<>();
        int at = index;
        while (at < index + length && errors.size() < countMax) {
            int left = index + length - at - 2 * Integer.BYTES;
            int bytes = left < 0 ? -1 : buffer.getInt(at + Integer.BYTES, FrameDescriptor.BYTE_ORDER);
            if (bytes < 0 || bytes > left) {
                throw new WireFormatException(
                        "a record error exceeds its reply: message=ProduceReply, field=payload, value=" + bytes);
            }
            String message = buffer.getStringWithoutLengthUtf8(at + 2 * Integer.BYTES, bytes);
            errors.add(new RecordError(buffer.getInt(at, FrameDescriptor.BYTE_ORDER), message));
            at += 2 * Integer.BYTES + bytes;
        }
        return errors;
    }
}
