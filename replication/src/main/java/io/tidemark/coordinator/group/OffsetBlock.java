package io.tidemark.coordinator.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.wire.GroupOffset;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A group's offsets in up to {@link #PARTITIONS} adjacent partitions of one topic, packed into one array.
 *
 * <p>Entries are in partition order. Each has a byte for the partition, then the offset, the leader epoch, {@code
 * safeBelow} and the length of the metadata as variable-length numbers, and then the metadata.
 * Long metadata is kept apart, because each change of its length would copy up to 8 MiB.
 */
final class OffsetBlock {
    /** Bounds the cost of finding and resizing an entry. */
    static final int PARTITIONS = 128;

    static final int ENTRY_BYTES_MIN = 5;

    private static final int PACKED_BYTES_MAX = 4096;
    private static final int NUMBERS_BYTES_MAX = 42;
    private static final int DIGIT_BITS = 7;
    private static final int DIGIT_MASK = 0x7f;

    private String topic = "";
    private byte[] entries = Member.NO_BYTES;
    /** By partition. Their entries have no metadata. */
    private Map<Integer, byte[]> longTexts = Map.of();

    private int longBytes;
    private int count;
    private int metadataBytes;
    /** Where the last search ended. Commits usually list partitions in order. */
    private int lastFound;

    void put(GroupOffset offset) {
        byte[] text = offset.metadata().getBytes(UTF_8);
        boolean isLong = text.length > PACKED_BYTES_MAX;
        byte[] metadata = isLong ? Member.NO_BYTES : text;
        ByteBuffer entry = ByteBuffer.allocate(NUMBERS_BYTES_MAX + metadata.length);
        entry.put(slot(offset.partition()));
        putNumber(entry, offset.offset() - GroupOffset.OFFSET_MIN);
        putNumber(entry, Integer.toUnsignedLong(offset.leaderEpoch() + 1));
        putNumber(entry, offset.safeBelow() - GroupOffset.UNCHECKED);
        putNumber(entry, metadata.length);
        replace(offset.partition(), entry.put(metadata).flip());
        setLongText(offset.partition(), isLong ? text : Member.NO_BYTES);
        count++;
        metadataBytes += metadata.length;
        if (!topic.equals(offset.topic())) {
            topic = offset.topic();
        }
    }

    void remove(int partition) {
        replace(partition, ByteBuffer.allocate(0));
        setLongText(partition, Member.NO_BYTES);
    }

    private byte[] longText(int partition) {
        return longTexts.getOrDefault(partition, Member.NO_BYTES);
    }

    private void setLongText(int partition, byte[] text) {
        longBytes += text.length - longText(partition).length;
        if (text.length > 0) {
            longTexts = longTexts.isEmpty() ? new HashMap<>() : longTexts;
            longTexts.put(partition, text);
        } else if (!longTexts.isEmpty()) {
            longTexts.remove(partition);
        }
    }

    private void replace(int partition, ByteBuffer entry) {
        ByteBuffer in = seek(partition);
        int start = in.position();
        if (isAt(in, partition)) {
            metadataBytes -= skipEntry(in);
            count--;
        }
        int length = entry.remaining();
        if (length != in.position() - start) {
            entries = Arrays.copyOf(entries, start + length + in.remaining());
            in.get(entries, start + length, in.remaining());
        }
        entry.get(entries, start, length);
    }

    /** Returns the length of the partition's metadata in bytes, or -1 if the partition has no offset. */
    int metadataBytesOf(int partition) {
        ByteBuffer in = seek(partition);
        return isAt(in, partition) ? skipEntry(in) + longText(partition).length : -1;
    }

    void addTo(List<GroupOffset> offsets, UUID topicId, int firstPartition) {
        for (ByteBuffer in = ByteBuffer.wrap(entries); in.hasRemaining(); ) {
            int partition = firstPartition + in.get();
            long offset = number(in) + GroupOffset.OFFSET_MIN;
            int leaderEpoch = (int) number(in) - 1;
            long safeBelow = number(in) + GroupOffset.UNCHECKED;
            int length = (int) number(in);
            byte[] text = longText(partition);
            String metadata = length > 0
                    ? new String(entries, in.position(), length, UTF_8)
                    : text.length > 0 ? new String(text, UTF_8) : "";
            in.position(in.position() + length);
            offsets.add(new GroupOffset(topic, topicId, partition, offset, leaderEpoch, metadata, safeBelow));
        }
    }

    String topic() {
        return topic;
    }

    boolean isEmpty() {
        return count == 0;
    }

    long bytes() {
        return isEmpty() ? 0 : GroupLimits.blockBytes(topic) + entries.length + longBytes;
    }

    /** Returns the part of {@link #bytes} that is long metadata. */
    long longBytes() {
        return longBytes;
    }

    long replyBytes() {
        return count * GroupLimits.offsetReplyBytes(topic) + metadataBytes + longBytes;
    }

    /** Returns the entries, positioned at the partition's or at the place for it. */
    private ByteBuffer seek(int partition) {
        int index = lastFound < entries.length && entries[lastFound] <= slot(partition) ? lastFound : 0;
        while (index < entries.length && entries[index] < slot(partition)) {
            int lengthIndex = afterNumber(afterNumber(afterNumber(index + 1)));
            index = entries[lengthIndex] == 0
                    ? lengthIndex + 1
                    : afterNumber(lengthIndex) + (int) number(at(lengthIndex));
        }
        lastFound = index;
        return at(index);
    }

    private ByteBuffer at(int index) {
        return ByteBuffer.wrap(entries).position(index);
    }

    private int afterNumber(int start) {
        int index = start;
        while (entries[index] < 0) {
            index++;
        }
        return index + 1;
    }

    private static boolean isAt(ByteBuffer in, int partition) {
        return in.hasRemaining() && in.get(in.position()) == slot(partition);
    }

    private static byte slot(int partition) {
        return (byte) Math.floorMod(partition, PARTITIONS);
    }

    /** Returns the length of the entry's metadata. */
    private static int skipEntry(ByteBuffer in) {
        in.get();
        number(in);
        number(in);
        number(in);
        int length = (int) number(in);
        in.position(in.position() + length);
        return length;
    }

    private static void putNumber(ByteBuffer out, long number) {
        long rest = number;
        for (; (rest & ~DIGIT_MASK) != 0; rest >>>= DIGIT_BITS) {
            out.put((byte) (rest | ~DIGIT_MASK));
        }
        out.put((byte) rest);
    }

    private static long number(ByteBuffer in) {
        long number = 0;
        byte digit = -1;
        for (int shift = 0; digit < 0; shift += DIGIT_BITS) {
            digit = in.get();
            number |= (long) (digit & DIGIT_MASK) << shift;
        }
        return number;
    }
}
