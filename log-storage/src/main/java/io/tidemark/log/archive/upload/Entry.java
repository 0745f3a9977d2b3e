package io.tidemark.log.archive.upload;

import io.tidemark.log.checkpoint.SmallNumber;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One immutable object of an archive, which covers the offsets from {@code baseOffset} up to {@code endOffset}. At
 * level 0 it holds batches and then their {@link BlockIndex}. Above, it is a page that lists entries one level lower.
 *
 * @param bytes the size of the batches, also of those below a page
 * @param storedAtMs when the newest of them was uploaded, by the manifest's clock
 * @param indexBytes the size of the index or the page
 * @param indexCrc its CRC32C
 * @param name the writer's generation, its run and a counter
 */
public record Entry(
        int level,
        long baseOffset,
        long endOffset,
        long bytes,
        long maxTimestamp,
        long storedAtMs,
        int indexBytes,
        int indexCrc,
        String name) {
    public static final String PREFIX = "objects/";

    static final String DATA_SUFFIX = ".data";

    private static final int DIGITS = 20;
    private static final Pattern KEY =
            Pattern.compile(PREFIX + "(\\d{20})-(\\d{1,18})-[0-9a-f]+-(\\d{1,18})\\.(?:data|page)(.*)");

    /**
     * What the key of an object says about it.
     *
     * @param isTemporary whether it is a file that a directory store was writing
     */
    record Key(long endOffset, long generation, long counter, boolean isTemporary) {
        /** Whether a merge or a rewrite has made the object, unless it is from an earlier release. */
        boolean isCopy() {
            return counter % 2 == 1;
        }

        /** Returns null for a key that no writer makes. */
        static @Nullable Key parse(String key) {
            final Matcher parts = KEY.matcher(key);
            final long endOffset = parts.matches() && key.charAt(PREFIX.length()) == '0'
                    ? SmallNumber.parse(parts.group(1).substring(1))
                    : -1;
            return endOffset < 0
                    ? null
                    : new Key(
                            endOffset,
                            Long.parseLong(parts.group(2)),
                            Long.parseLong(parts.group(3)),
                            parts.group(4).endsWith(".tmp"));
        }
    }

    /** Keys sort by end offset, so the objects that retention has dropped come first in a listing. */
    public String key() {
        return keysFrom(endOffset) + "-" + name + (level == 0 ? DATA_SUFFIX : ".page");
    }

    /** Returns a text that sorts just before the keys of the objects that end at an offset. */
    static String keysFrom(long endOffset) {
        return PREFIX + padded(endOffset);
    }

    static String padded(long number) {
        final String digits = Long.toString(number);
        return "0".repeat(DIGITS - digits.length()) + digits;
    }

    Entry named(String newName) {
        return new Entry(level, baseOffset, endOffset, bytes, maxTimestamp, storedAtMs, indexBytes, indexCrc, newName);
    }

    /** The checksum of an index or page covers those of everything below it. */
    boolean hasSameBytes(Entry other) {
        return level == other.level
                && baseOffset == other.baseOffset
                && endOffset == other.endOffset
                && objectBytes() == other.objectBytes()
                && indexCrc == other.indexCrc;
    }

    public long objectBytes() {
        return (level == 0 ? bytes : 0) + indexBytes;
    }

    String encode() {
        return "entry=" + level + " " + baseOffset + " " + endOffset + " " + bytes + " " + maxTimestamp + " "
                + storedAtMs + " " + indexBytes + " " + indexCrc + " " + name + "\n";
    }

    /** Parses the lines of a text that are entries. */
    static List<Entry> parseAll(String text) {
        return text.lines()
                .filter(line -> line.startsWith("entry="))
                .map(line -> line.substring("entry=".length()).split(" ", -1))
                .map(field -> new Entry(
                        Integer.parseInt(field[0]),
                        Long.parseLong(field[1]),
                        Long.parseLong(field[2]),
                        Long.parseLong(field[3]),
                        Long.parseLong(field[4]),
                        Long.parseLong(field[5]),
                        Integer.parseInt(field[6]),
                        Integer.parseInt(field[7]),
                        field[8]))
                .toList();
    }

    public static int crcOf(byte[] bytes, int from, int length) {
        final CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }
}
