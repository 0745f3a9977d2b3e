package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The form of a {@link PositionsFile} in which a commit takes one fsync and no free space. Each half of the file is a
 * slot with all positions, a sequence number and a checksum. A commit overwrites the older slot, so a torn write leaves
 * the newer one. The slots share no page. An instance belongs to the file's only writer.
 */
final class PositionSlots {
    private static final int PAGE_BYTES = 4096;
    private static final String HEAD = "version=2\nsequence=";
    private static final Pattern CONTENT = Pattern.compile(HEAD + "(\\d{1,18})\n(.*)", Pattern.DOTALL);

    /**
     * What a file holds.
     *
     * @param entries the lines of the positions in the newest valid slot
     * @param isWhole whether the other slot is valid too
     */
    record Newest(String entries, boolean isWhole) {}

    private record Slot(long sequence, String entries) {}

    private final int slotBytes;
    private long sequence = 1;

    /** Makes the slots large enough for these entries. */
    PositionSlots(String entries) {
        slotBytes = (sealed(sequence, entries).length() / PAGE_BYTES + 1) * PAGE_BYTES;
    }

    /** Returns the content of a new file. */
    String encode(String entries) {
        return padded(sealed(0, entries)) + padded(sealed(1, entries));
    }

    /** Durably overwrites the older slot. Returns false if the entries have outgrown it, or this is another file. */
    boolean overwrite(FileSystem fileSystem, Path path, String entries) throws IOException {
        final String text = sealed(sequence + 1, entries);
        try (FileHandle file = fileSystem.open(path, OpenMode.WRITE)) {
            if (text.length() >= slotBytes || file.size() != 2L * slotBytes) {
                return false;
            }
            sequence++;
            file.write(ByteBuffer.wrap(padded(text).getBytes(StandardCharsets.US_ASCII)), sequence % 2 * slotBytes);
            file.force();
            return true;
        }
    }

    private static String sealed(long number, String entries) {
        return SmallFile.sealed(HEAD + number + "\n" + entries);
    }

    private String padded(String text) {
        return text + "\n".repeat(slotBytes - text.length());
    }

    /** Returns null if the text, which has one character for each byte of a file, has no valid slot. */
    static @Nullable Newest parse(String text) {
        if (text.length() % (2 * PAGE_BYTES) != 0) {
            return null;
        }
        final Slot first = parseSlot(text.substring(0, text.length() / 2));
        final Slot second = parseSlot(text.substring(text.length() / 2));
        final Slot newest = first == null || (second != null && second.sequence > first.sequence) ? second : first;
        return newest == null ? null : new Newest(newest.entries, first != null && second != null);
    }

    private static @Nullable Slot parseSlot(String text) {
        final String lines = SmallFile.withoutSeal(text.substring(0, text.indexOf("\n\n") + 1));
        final Matcher content = CONTENT.matcher(lines == null ? "" : lines);
        return content.matches() ? new Slot(Long.parseLong(content.group(1)), content.group(2)) : null;
    }
}
