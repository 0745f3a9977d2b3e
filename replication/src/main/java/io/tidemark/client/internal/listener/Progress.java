package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidemark.client.OffsetAndMetadata;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * What a partition that is ordered by key has finished above its committed offset, as that offset's metadata. A record
 * is finished if it is below the cursor, unless its key is listed at or before its offset.
 *
 * <p>Suppose that key A hangs at offset 10, key B is at 57, and all other records below 60 are finished. The committed
 * offset is 10, the cursor is 60, and the list has A at 10 and B at 57. However many records pile up behind A, the text
 * does not grow.
 *
 * <p>The checksum covers the topic's id, the partition and the committed offset. A restore may end the log at 50, and
 * producers then fill it up to 70. If the text still applied, the listener would skip the new records from 50 to 59.
 * But a restored topic has a new id, so the listener ignores the text and repeats from offset 10. The same holds if a
 * tool moves the offset and keeps its metadata. Within one topic, the cursor's leader epoch reveals lost records.
 *
 * @param isMarked whether an owner that finds this must assume a crash; see {@link CrashSearch}
 */
record Progress(OffsetAndMetadata cursor, List<Key> keys, boolean isMarked) {
    /** So many keys fit into the metadata while the cursor is less than 2^49 offsets ahead. */
    static final int KEYS_MAX = 256;

    private static final String PREFIX = "tidemark.keys:1:";
    private static final Pattern TEXT =
            Pattern.compile("(" + Pattern.quote(PREFIX) + "(\\d{1,18}):(\\d{1,10}):([01]):([^:]+)):(\\p{XDigit}{8})");

    /** A hash, the crashes, and a distance of up to ten bytes. */
    private static final int KEY_BYTES_MAX = 15;

    /** The first unfinished offset of a key, and the crashes during attempts at that record. */
    record Key(int hash, long offset, int crashes) {}

    /** Identifies the key of a record. Part of the stored format. Two keys with one hash merely take turns. */
    static int hashOf(byte @Nullable [] key, long offset) {
        if (key == null) {
            return (int) offset;
        }
        final CRC32C crc = new CRC32C();
        crc.update(key);
        return (int) crc.getValue();
    }

    /** Returns the text for a commit at the lowest offset of the keys, of which there must be at least one. */
    String encode(UUID topicId, int partition) {
        final List<Key> sorted = new ArrayList<>(keys);
        sorted.sort(Comparator.comparingLong(Key::offset).thenComparingInt(Key::hash));
        final long first = sorted.get(0).offset;
        final ByteBuffer out = ByteBuffer.allocate(KEY_BYTES_MAX * sorted.size());
        long previous = first;
        for (Key key : sorted) {
            out.putInt(key.hash).put((byte) Math.min(key.crashes, Byte.MAX_VALUE));
            putDistance(out, key.offset - previous);
            previous = key.offset;
        }
        final String list = Base64.getEncoder().encodeToString(Arrays.copyOf(out.array(), out.position()));
        final String body =
                PREFIX + cursor.offset() + ":" + cursor.leaderEpoch() + ":" + (isMarked ? 1 : 0) + ":" + list;
        return body + ":" + checksum(body, topicId, partition, first);
    }

    private static void putDistance(ByteBuffer out, long distance) {
        long rest = distance;
        for (; rest > 0x7f; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static String checksum(String body, UUID topicId, int partition, long offset) {
        final CRC32C crc = new CRC32C();
        crc.update((topicId + ":" + partition + ":" + offset + ":" + body).getBytes(US_ASCII));
        return Long.toHexString(crc.getValue() | 1L << Integer.SIZE).substring(1);
    }

    /** Returns null for any other text, and for one that was written for another topic, partition or offset. */
    static @Nullable Progress decode(OffsetAndMetadata committed, UUID topicId, int partition) {
        final Matcher text = TEXT.matcher(committed.metadata());
        if (!text.matches() || !text.group(6).equals(checksum(text.group(1), topicId, partition, committed.offset()))) {
            return null;
        }
        try {
            final OffsetAndMetadata cursor =
                    new OffsetAndMetadata(Long.parseLong(text.group(2)), Integer.parseInt(text.group(3)), "");
            final ByteBuffer in = ByteBuffer.wrap(Base64.getDecoder().decode(text.group(5)));
            final List<Key> keys = new ArrayList<>();
            final Set<Integer> hashes = new HashSet<>();
            long offset = committed.offset();
            while (in.hasRemaining()) {
                final int hash = in.getInt();
                final int crashes = in.get();
                offset += getDistance(in);
                if (!hashes.add(hash) || offset < committed.offset() || offset > cursor.offset()) {
                    return null;
                }
                keys.add(new Key(hash, offset, crashes));
            }
            return keys.size() > KEYS_MAX
                    ? null
                    : new Progress(cursor, keys, text.group(4).equals("1"));
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            return null;
        }
    }

    private static long getDistance(ByteBuffer in) {
        long distance = 0;
        for (int shift = 0, digit = -1; digit < 0; shift += 7) {
            digit = in.get();
            distance |= (digit & 0x7fL) << shift;
        }
        return distance;
    }
}
