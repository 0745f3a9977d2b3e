package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Parses the text files of a data directory, as specified in docs/internals/format.md. */
final class SmallFiles {
    private static final long SIZE_MAX = 64L << 20;
    private static final int SLOTS_BYTES_MIN = 2 * 4096;
    private static final String CHECKSUM_PREFIX = "crc32c=";

    private SmallFiles() {}

    /** Returns the file's text, or null if it does not exist. */
    static @Nullable String read(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return null;
        }
        long size = Files.size(file);
        if (size > SIZE_MAX) {
            throw new InvalidLogException("file is too large: size=" + size, file, 0);
        }
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** A line and its byte position. */
    record Line(long position, String text) {}

    /** A checkpoint entry and its byte position. */
    record Entry(long position, List<String> fields) {
        long number(int index) {
            return SmallFiles.number(fields.get(index));
        }
    }

    /** Validates the checksum in the last line and returns the preceding text. */
    static String verifyChecksum(Path file, String text) throws InvalidLogException {
        int seal = text.lastIndexOf(CHECKSUM_PREFIX);
        if (seal < 0) {
            throw new InvalidLogException("the line with the checksum is missing: field=crc32c", file, 0);
        }
        CRC32C crc = new CRC32C();
        crc.update(text.substring(0, seal).getBytes(StandardCharsets.UTF_8));
        String expected =
                String.format("%s%08x%n", CHECKSUM_PREFIX, crc.getValue()).replace("\r", "");
        if (!text.substring(seal).equals(expected)) {
            throw new InvalidLogException(
                    "checksum mismatch: field=crc32c, stored="
                            + text.substring(seal + CHECKSUM_PREFIX.length()).strip() + ", actual="
                            + expected.substring(CHECKSUM_PREFIX.length()).strip(),
                    file,
                    seal);
        }
        return text.substring(0, seal);
    }

    /** Whether a positions file consists of two slots, of which at least one has a valid checksum. */
    static boolean hasValidSlot(Path file) throws IOException {
        if (!Files.isRegularFile(file) || Files.size(file) > SIZE_MAX || Files.size(file) % SLOTS_BYTES_MIN != 0) {
            return false;
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        return isValidSlot(file, text.substring(0, text.length() / 2))
                || isValidSlot(file, text.substring(text.length() / 2));
    }

    private static boolean isValidSlot(Path file, String slot) {
        try {
            String sealed = slot.substring(0, slot.indexOf("\n\n") + 1);
            return verifyChecksum(file, sealed).startsWith("version=2\nsequence=");
        } catch (InvalidLogException torn) {
            return false;
        }
    }

    static List<Line> lines(String text) {
        List<Line> lines = new ArrayList<>();
        long position = 0;
        for (int from = 0; from < text.length(); ) {
            int end = text.indexOf('\n', from);
            String line = text.substring(from, end < 0 ? text.length() : end);
            lines.add(new Line(position, line.endsWith("\r") ? line.substring(0, line.length() - 1) : line));
            position += line.getBytes(StandardCharsets.UTF_8).length + 1L;
            from += line.length() + 1;
        }
        return lines;
    }

    /**
     * Parses a checkpoint: a line "0", a line with the entry count, then one line per entry.
     *
     * @param names the fields of an entry; all except {@code topic} are numbers
     */
    static List<Entry> entries(Path file, String text, List<String> names) throws InvalidLogException {
        List<Line> lines = lines(text);
        if (lines.size() < 2 || !lines.get(0).text().equals("0")) {
            throw new InvalidLogException("invalid checkpoint: field=version, the first line is not 0", file, 0);
        }
        if (number(lines.get(1).text()) != lines.size() - 2) {
            throw new InvalidLogException(
                    "checkpoint entry count mismatch: field=entries, stored="
                            + lines.get(1).text() + ", actual=" + (lines.size() - 2),
                    file,
                    lines.get(1).position());
        }
        List<Entry> entries = new ArrayList<>();
        for (Line line : lines.subList(2, lines.size())) {
            List<String> fields = List.of(line.text().split(" ", -1));
            if (fields.size() != names.size()) {
                throw new InvalidLogException(
                        "invalid checkpoint entry: fields=" + fields.size() + ", expected=" + names + ", line='"
                                + line.text() + "'",
                        file,
                        line.position());
            }
            for (int i = 0; i < names.size(); i++) {
                boolean isTopic = names.get(i).equals("topic");
                if (isTopic ? !fields.get(i).matches("[a-zA-Z0-9._-]{1,249}") : number(fields.get(i)) < 0) {
                    throw new InvalidLogException(
                            "invalid checkpoint entry: field=" + names.get(i) + ", line='" + line.text() + "'",
                            file,
                            line.position());
                }
            }
            entries.add(new Entry(line.position(), fields));
        }
        return entries;
    }

    /** Parses a non-negative number. Returns -1 for any other text. */
    static long number(@Nullable String text) {
        if (text == null || text.isEmpty() || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
            return -1;
        }
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException tooLarge) {
            return -1;
        }
    }
}
