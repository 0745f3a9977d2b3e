package io.tidemark.wire;

import static io.tidemark.wire.FrameDescriptor.BYTE_ORDER;

import io.tidemark.wire.sbe.GroupSizeEncodingDecoder;
import io.tidemark.wire.sbe.MessageHeaderDecoder;
import java.util.List;
import org.agrona.DirectBuffer;

/**
 * The layout of a message or group entry, used to validate lengths and counts before a generated decoder trusts them.
 *
 * <p>A message must match the {@link Schema} of its version exactly. One of a later version may have longer blocks and
 * trailing data, which decoders skip.
 *
 * @param name the name in the schema
 * @param blockLength the size of the fixed fields in bytes
 * @param groups the groups after the block, in order
 * @param data the variable-length fields after the groups, in order
 */
record MessageShape(String name, int blockLength, List<MessageShape> groups, List<String> data) {
    private static final int SCHEMA_ID = MessageHeaderDecoder.SCHEMA_ID;
    private static final int SCHEMA_VERSION = MessageHeaderDecoder.SCHEMA_VERSION;
    private static final int GROUP_HEADER_LENGTH = 4;
    private static final int DATA_HEADER_LENGTH = 4;

    /** Above any stored value, but small enough that an error message which quotes the field can be encoded. */
    static final int DATA_LENGTH_MAX = 1 << 20;

    /** Returns the current shapes in order of template id, from 1. */
    static List<MessageShape> all() {
        return Schema.messages(SCHEMA_VERSION);
    }

    /**
     * Validates that the range, which includes the SBE header, is exactly one message of the expected type. A later
     * version may have trailing data.
     *
     * @throws WireFormatException naming the invalid message and field
     * @throws OldPeerException if its version is no longer supported
     */
    static void check(int expectedTemplateId, DirectBuffer buffer, int index, int length) {
        MessageShape shape = all().get(expectedTemplateId - 1);
        if (index < 0 || length < MessageHeaderDecoder.ENCODED_LENGTH || index > buffer.capacity() - length) {
            throw shape.outOfRange("length", length, MessageHeaderDecoder.ENCODED_LENGTH, buffer.capacity() - index);
        }
        int blockLength = unsignedShort(buffer, index);
        int templateId = unsignedShort(buffer, index + 2);
        int schemaId = unsignedShort(buffer, index + 4);
        int version = unsignedShort(buffer, index + 6);
        shape.checkValue("schemaId", schemaId, SCHEMA_ID);
        shape.checkValue("templateId", templateId, expectedTemplateId);
        if (version < Schema.OLDEST_VERSION) {
            throw new OldPeerException(version);
        }
        boolean isLater = version > SCHEMA_VERSION;
        if (version < SCHEMA_VERSION) {
            if (!Schema.hasMessage(version, templateId)) {
                shape.checkValue("version", version, SCHEMA_VERSION);
            }
            shape = Schema.messages(version).get(templateId - 1);
        }
        if (!shape.fits(blockLength, isLater)) {
            shape.checkValue("blockLength", blockLength, shape.blockLength);
        }
        int limit = index + length;
        int end = shape.walk(
                buffer, index + MessageHeaderDecoder.ENCODED_LENGTH, limit, blockLength, isLater, shape.name);
        if (end != limit && !isLater) {
            throw new WireFormatException("message is shorter than its declared length: message=" + shape.name
                    + ", field=length, value=" + length + ", expected=" + (end - index));
        }
    }

    private boolean fits(int length, boolean isLater) {
        return length == blockLength || (isLater && length > blockLength);
    }

    private int walk(DirectBuffer buffer, int from, int limit, int length, boolean isLater, String message) {
        if (length > limit - from) {
            throw outOfFrame(message, name, length, limit - from);
        }
        int at = from + length;
        for (int g = 0; g < groups.size(); g++) {
            at = groups.get(g).walkGroup(buffer, at, limit, isLater, message);
        }
        for (int d = 0; d < data.size(); d++) {
            at = walkData(buffer, at, limit, message, data.get(d));
        }
        return at;
    }

    private int walkGroup(DirectBuffer buffer, int from, int limit, boolean isLater, String message) {
        if (GROUP_HEADER_LENGTH > limit - from) {
            throw outOfFrame(message, name, GROUP_HEADER_LENGTH, limit - from);
        }
        int entryLength = unsignedShort(buffer, from);
        int count = unsignedShort(buffer, from + 2);
        if (!fits(entryLength, isLater)) {
            throw new WireFormatException("unexpected group entry length: message=" + message + ", field=" + name
                    + ".blockLength, value=" + entryLength + ", expected=" + blockLength);
        }
        if (count > GroupSizeEncodingDecoder.numInGroupMaxValue()) {
            throw new WireFormatException(
                    "too many group entries: message=" + message + ", field=" + name + ".numInGroup=" + count);
        }
        int at = from + GROUP_HEADER_LENGTH;
        if (groups.isEmpty() && data.isEmpty()) {
            long bytes = (long) count * entryLength;
            if (bytes > limit - at) {
                throw outOfFrame(message, name + ".numInGroup=" + count, bytes, limit - at);
            }
            return at + (int) bytes;
        }
        for (int i = 0; i < count; i++) {
            at = walk(buffer, at, limit, entryLength, isLater, message);
        }
        return at;
    }

    private static int walkData(DirectBuffer buffer, int from, int limit, String message, String field) {
        if (DATA_HEADER_LENGTH > limit - from) {
            throw outOfFrame(message, field, DATA_HEADER_LENGTH, limit - from);
        }
        long length = buffer.getInt(from, BYTE_ORDER) & 0xFFFF_FFFFL;
        if (length > limit - from - DATA_HEADER_LENGTH) {
            throw outOfFrame(message, field, length, (long) limit - from - DATA_HEADER_LENGTH);
        }
        if (length > DATA_LENGTH_MAX) {
            throw new WireFormatException("field is too long: message=" + message + ", field=" + field + ", length="
                    + length + ", max=" + DATA_LENGTH_MAX);
        }
        return from + DATA_HEADER_LENGTH + (int) length;
    }

    private void checkValue(String field, int value, int expected) {
        if (value != expected) {
            throw new WireFormatException("invalid message header: message=" + name + ", field=" + field + ", value="
                    + value + ", expected=" + expected);
        }
    }

    private WireFormatException outOfRange(String field, long value, long min, long max) {
        return new WireFormatException("message length out of range: message=" + name + ", field=" + field + ", value="
                + value + ", allowed=" + min + ".." + max);
    }

    private static WireFormatException outOfFrame(String message, String field, long needed, long left) {
        return new WireFormatException("message extends beyond its frame: message=" + message + ", field=" + field
                + ", neededBytes=" + needed + ", bytesLeft=" + left);
    }

    private static int unsignedShort(DirectBuffer buffer, int index) {
        return buffer.getShort(index, BYTE_ORDER) & 0xFFFF;
    }
}
