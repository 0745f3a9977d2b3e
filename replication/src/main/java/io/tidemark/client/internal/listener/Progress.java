package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.wire.GroupOffset;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongToIntFunction;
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
 * <p>The checksum covers the topic's id, the partition and the committed offset. If a topic is created again and ends
 * at 50, or a tool moves the offset and keeps its metadata, the listener would otherwise skip new records below 60. It
 * ignores such a text, and repeats from the committed offset. Within one topic, the cursor's leader epoch reveals lost
 * records.
 *
 * <p>Version 2 adds each key's {@link Wait}, and has room for more keys. A member of release 0.9 ignores it, so version
 * 1 is written while that leaves out no more than a backoff.
 *
 * @param keys in the order of their offsets, if the progress was decoded
 * @param isMarked whether an owner that finds this must assume a crash; see {@link CrashSearch}
 */
public record Progress(OffsetAndMetadata cursor, List<Key> keys, boolean isMarked) {
    /** The most keys in version 1, which fit into 4,096 characters. A partition works on so many at once. */
    static final int KEYS_MAX = 256;

    /** The most keys that are listed besides those, because they sleep or have slept. */
    static final int SLEEPERS_MAX = 3500;

    private static final String PREFIX = "tidemark.keys:";
    private static final Pattern TEXT = Pattern.compile(
            "(" + Pattern.quote(PREFIX) + "([12]):(\\d{1,18}):(\\d{1,10}):([01]):([^:]+)):(\\p{XDigit}{8})");

    /** A hash, the crashes, and four numbers of up to ten bytes. */
    private static final int KEY_BYTES_MAX = 45;

    /** The first unfinished offset of a key, the crashes during attempts at that record, and what it waits for. */
    public record Key(int hash, long offset, int crashes, Wait waits) {
        public Key(int hash, long offset, int crashes) {
            this(hash, offset, crashes, Wait.NONE);
        }
    }

    /**
     * The failures of a key's first record.
     *
     * @param attempts the attempts that it has used
     * @param delays the delays that it has begun
     * @param skipsDelays whether an earlier record has used all delays, and none has succeeded since
     * @param dueS the earliest time of its next attempt in epoch seconds, or 0 if that is unknown or it has not failed
     */
    public record Wait(int attempts, int delays, boolean skipsDelays, long dueS) {
        public static final Wait NONE = new Wait(0, 0, false, 0);

        boolean hasDelay() {
            return delays > 0 || skipsDelays;
        }
    }

    /**
     * A partition that was restored at its former offsets, with a new topic id and new leader epochs.
     *
     * @param formerEpochs the first offset of each leader epoch that the restored records had in the former topic
     */
    public record RestoredLog(
            UUID formerId,
            UUID topicId,
            int partition,
            long startOffset,
            long endOffset,
            NavigableMap<Integer, Long> formerEpochs) {
        long limit(long offset) {
            return Math.max(startOffset, Math.min(offset, endOffset));
        }
    }

    /** Identifies the key of a record. Part of the stored format. Two keys with one hash merely take turns. */
    public static int hashOf(byte @Nullable [] key, long offset) {
        if (key == null) {
            return (int) offset;
        }
        final CRC32C crc = new CRC32C();
        crc.update(key);
        return (int) crc.getValue();
    }

    /** Returns the text for a commit at the lowest offset of the keys, of which there must be at least one. */
    public String encode(UUID topicId, int partition) {
        final List<Key> sorted = new ArrayList<>(keys);
        sorted.sort(Comparator.comparingLong(Key::offset).thenComparingInt(Key::hash));
        final String text = encode(sorted, topicId, partition);
        if (text.length() <= GroupOffset.METADATA_BYTES_MAX) {
            return text;
        }
        // The most keys are spread over billions of offsets. The next owner then tries each of them early.
        sorted.replaceAll(key -> new Key(key.hash, key.offset, key.crashes));
        return encode(sorted, topicId, partition);
    }

    private String encode(List<Key> sorted, UUID topicId, int partition) {
        final boolean hasWaits = sorted.size() > KEYS_MAX || sorted.stream().anyMatch(key -> key.waits.hasDelay());
        final ByteBuffer out = ByteBuffer.allocate(KEY_BYTES_MAX * (sorted.size() + 1));
        // Each time is stored as its distance from the second before the earliest.
        final long baseS = sorted.stream()
                        .mapToLong(key -> key.waits.dueS)
                        .filter(dueS -> dueS > 0)
                        .min()
                        .orElse(1)
                - 1;
        if (hasWaits) {
            putNumber(out, baseS);
        }
        final long first = sorted.get(0).offset;
        long previous = first;
        for (Key key : sorted) {
            out.putInt(key.hash).put((byte) Math.min(key.crashes, Byte.MAX_VALUE));
            putNumber(out, key.offset - previous);
            previous = key.offset;
            if (hasWaits) {
                putNumber(out, key.waits.attempts);
                putNumber(out, 2L * key.waits.delays + (key.waits.skipsDelays ? 1 : 0));
                putNumber(out, Math.max(0, key.waits.dueS - baseS));
            }
        }
        final String list = Base64.getEncoder().encodeToString(Arrays.copyOf(out.array(), out.position()));
        final String body = PREFIX + (hasWaits ? 2 : 1) + ":" + cursor.offset() + ":" + cursor.leaderEpoch() + ":"
                + (isMarked ? 1 : 0) + ":" + list;
        return body + ":" + checksum(body, topicId, partition, first);
    }

    private static void putNumber(ByteBuffer out, long number) {
        long rest = number;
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
    public static @Nullable Progress decode(OffsetAndMetadata committed, UUID topicId, int partition) {
        final Matcher text = TEXT.matcher(committed.metadata());
        if (!text.matches() || !text.group(7).equals(checksum(text.group(1), topicId, partition, committed.offset()))) {
            return null;
        }
        try {
            final boolean hasWaits = text.group(2).equals("2");
            final OffsetAndMetadata cursor =
                    new OffsetAndMetadata(Long.parseLong(text.group(3)), Integer.parseInt(text.group(4)), "");
            final ByteBuffer in = ByteBuffer.wrap(Base64.getDecoder().decode(text.group(6)));
            final long baseS = hasWaits ? getNumber(in) : 0;
            final List<Key> keys = new ArrayList<>();
            final Set<Integer> hashes = new HashSet<>();
            long offset = committed.offset();
            while (in.hasRemaining()) {
                final int hash = in.getInt();
                final int crashes = in.get();
                offset += getNumber(in);
                if (!hashes.add(hash) || offset < committed.offset() || offset > cursor.offset()) {
                    return null;
                }
                keys.add(new Key(hash, offset, crashes, hasWaits ? getWait(in, baseS) : Wait.NONE));
            }
            return keys.size() > KEYS_MAX + (hasWaits ? SLEEPERS_MAX : 0)
                    ? null
                    : new Progress(cursor, keys, text.group(5).equals("1"));
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            return null;
        }
    }

    /**
     * Returns what a group commits in a restored log, without a leader epoch. Any offset is kept within that log, so
     * that no consumer resets its position and skips records.
     *
     * <p>A progress holds up to where the restored records are those that the listener has read. Suppose that its
     * cursor is 60 in epoch 4, and epoch 5 began at 50. The former topic has then lost ten records, so the cursor
     * becomes 50. If the log has nothing of epoch 4, the two may differ anywhere, and only the offset stays.
     *
     * @param epochBefore returns the new leader epoch of the record before an offset, or -1 if it is unknown
     */
    public static OffsetAndMetadata restored(
            OffsetAndMetadata committed, RestoredLog log, LongToIntFunction epochBefore) {
        final Progress former = decode(committed, log.formerId, log.partition);
        if (former == null) {
            return new OffsetAndMetadata(log.limit(committed.offset()), committed.metadata());
        }
        final int epoch = former.cursor.leaderEpoch();
        final Map.Entry<Integer, Long> nextEpoch = log.formerEpochs.higherEntry(epoch);
        final long trusted = log.formerEpochs.containsKey(epoch) ? former.cursor.offset() : committed.offset();
        final long cursor = log.limit(nextEpoch == null ? trusted : Math.min(trusted, nextEpoch.getValue()));
        // A key whose first record is gone may have further ones. The failures were those of the first.
        final List<Key> keys = former.keys.stream()
                .map(key -> key.offset < log.startOffset ? new Key(key.hash, log.startOffset, 0) : key)
                .filter(key -> key.offset < cursor)
                .toList();
        if (keys.isEmpty()) {
            return new OffsetAndMetadata(cursor);
        }
        final int newEpoch = epochBefore.applyAsInt(cursor);
        final Progress progress = new Progress(new OffsetAndMetadata(cursor, newEpoch, ""), keys, former.isMarked);
        return new OffsetAndMetadata(
                keys.get(0).offset, newEpoch < 0 ? "" : progress.encode(log.topicId, log.partition));
    }

    private static Wait getWait(ByteBuffer in, long baseS) {
        final int attempts = (int) getNumber(in);
        final int delays = (int) getNumber(in);
        final long distanceS = getNumber(in);
        return new Wait(attempts, delays / 2, delays % 2 == 1, distanceS == 0 ? 0 : baseS + distanceS);
    }

    private static long getNumber(ByteBuffer in) {
        long number = 0;
        for (int shift = 0, digit = -1; digit < 0; shift += 7) {
            digit = in.get();
            number |= (digit & 0x7fL) << shift;
        }
        return number;
    }
}
