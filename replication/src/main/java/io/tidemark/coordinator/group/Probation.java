package io.tidemark.coordinator.group;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/**
 * Tells a group that may be a throwaway from an established one. A group is provisional if it was created while the
 * memory was more than half used, until it has a member or a commit {@link #LENGTH_MS} later or under another
 * coordinator. Its offset records say so, and any record without the mark, as an earlier release writes it, ends that.
 */
final class Probation {
    static final long LENGTH_MS = 600_000;

    /** The idle time after which a provisional group with the id pattern of a flood may be removed for room. */
    static final long FLOOD_IDLE_MS = 3_600_000;

    /** The same for any other provisional group. A daily job returns before. */
    static final long OTHER_IDLE_MS = 36 * FLOOD_IDLE_MS;

    private static final long ESTABLISHED = Long.MAX_VALUE;

    private static final int OFFSET_TYPE = 1;
    private static final byte MARK = 1;

    private long endMs = ESTABLISHED;

    void onCreated(boolean isCrowded, long nowMs) {
        endMs = isCrowded ? nowMs + LENGTH_MS : ESTABLISHED;
    }

    /** Returns an offset record with the mark, which is a single byte after all of its fields. */
    static GroupLog.Entry marked(GroupLog.Entry offset) {
        byte[] value = Objects.requireNonNull(offset.value());
        byte[] longer = Arrays.copyOf(value, value.length + 1);
        longer[value.length] = MARK;
        return new GroupLog.Entry(offset.key(), longer);
    }

    private static boolean isMarked(byte[] value) {
        ByteBuffer in = ByteBuffer.wrap(value);
        skip(in, Long.BYTES + Integer.BYTES);
        skip(in, in.getInt());
        skip(in, in.getInt());
        // The optional fields after the topic and the metadata have eight bytes each.
        return in.remaining() % Long.BYTES == 1 && value[value.length - 1] == MARK;
    }

    private static void skip(ByteBuffer in, int bytes) {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new BufferUnderflowException();
        }
        in.position(in.position() + bytes);
    }

    /** Takes any record of the group before it is applied. It is the first if the group has no offsets. */
    void onRecord(GroupLog.Entry entry, boolean isFirst) {
        byte[] value = entry.value();
        if (value == null || ByteBuffer.wrap(entry.key()).getInt() != OFFSET_TYPE) {
            return;
        }
        if (!isMarked(value)) {
            end();
        } else if (isFirst && !isRunning()) {
            endMs = Long.MIN_VALUE;
        }
    }

    void end() {
        endMs = ESTABLISHED;
    }

    boolean isRunning() {
        return endMs != ESTABLISHED;
    }

    boolean isEndDue(long nowMs) {
        return isRunning() && nowMs >= endMs;
    }
}
