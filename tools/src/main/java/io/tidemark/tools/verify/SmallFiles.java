package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads the small text files of a data folder by what docs/FORMAT.md says of them. */
final class SmallFiles {
    private static final long SIZE_MAX = 64L << 20;
    private static final String SEAL = "crc32c=";

    private SmallFiles() {}

    /**
     * Reads a text.
     *
     * @param file the file
     * @return its text, null if there is no such file
     * @throws InvalidLogException if it is larger than any such file
     * @throws IOException if it cannot be read
     */
    static @Nullable String read(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return null;
        }
        long size = Files.size(file);
        if (size > SIZE_MAX) {
            throw new InvalidLogException("file is larger than any file of its name: size=" + size, file, 0);
        }
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /**
     * A line of a text, or the value of a field of it.
     *
     * @param position where the line begins, in bytes
     * @param text the line, or the value
     */
    record Line(long position, String text) {}

    /**
     * An entry of a checkpoint.
     *
     * @param position where its line begins, in bytes
     * @param fields its fields
     */
    record Entry(long position, List<String> fields) {
        /**
         * A field that is a number.
         *
         * @param index of the field
         * @return its value
         */
        long number(int index) {
            return SmallFiles.number(fields.get(index));
        }
    }

    /**
     * What a sealed file says, after a check of the checksum in its last line.
     *
     * @param file where the text was read
     * @param text the text
     * @return the lines before the seal
     * @throws InvalidLogException if the seal is missing or does not match
     */
    static String unsealed(Path file, String text) throws InvalidLogException {
        int seal = text.lastIndexOf(SEAL);
        if (seal < 0) {
            throw new InvalidLogException("the line with the checksum is missing: field=crc32c", file, 0);
        }
        CRC32C crc = new CRC32C();
        crc.update(text.substring(0, seal).getBytes(StandardCharsets.UTF_8));
        String expected = String.format("%s%08x%n", SEAL, crc.getValue()).replace("\r", "");
        if (!text.substring(seal).equals(expected)) {
            throw new InvalidLogException(
                    "checksum mismatch: field=crc32c, stored="
                            + text.substring(seal + SEAL.length()).strip() + ", actual="
                            + expected.substring(SEAL.length()).strip(),
                    file,
                    seal);
        }
        return text.substring(0, seal);
    }

    /**
     * The lines of a text.
     *
     * @param text to be split
     * @return its lines, each with its place
     */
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
     * The {@code name=value} lines.
     *
     * @param text of a file
     * @return values by name, in order; lines without a sign of equality are left out
     */
    static Map<String, Line> values(String text) {
        Map<String, Line> values = new LinkedHashMap<>();
        for (Line line : lines(text)) {
            int equals = line.text().indexOf('=');
            if (equals > 0 && !line.text().startsWith("#")) {
                values.put(
                        line.text().substring(0, equals),
                        new Line(line.position(), line.text().substring(equals + 1)));
            }
        }
        return values;
    }

    /**
     * The entries of a checkpoint: a line "0", a line with their number, then a line for each.
     *
     * @param file where the text was read
     * @param text the text
     * @param names of the fields of each entry; all but one named {@code topic} are numbers
     * @return the entries
     * @throws InvalidLogException if the text is not of this form
     */
    static List<Entry> entries(Path file, String text, List<String> names) throws InvalidLogException {
        List<Line> lines = lines(text);
        if (lines.size() < 2 || !lines.get(0).text().equals("0")) {
            throw new InvalidLogException("no checkpoint: field=version, the first line is not 0", file, 0);
        }
        if (number(lines.get(1).text()) != lines.size() - 2) {
            throw new InvalidLogException(
                    "checkpoint has another number of entries than it says: field=entries, stored="
                            + lines.get(1).text() + ", actual=" + (lines.size() - 2),
                    file,
                    lines.get(1).position());
        }
        List<Entry> entries = new ArrayList<>();
        for (Line line : lines.subList(2, lines.size())) {
            List<String> fields = List.of(line.text().split(" ", -1));
            if (fields.size() != names.size()) {
                throw new InvalidLogException(
                        "no entry of a checkpoint: fields=" + fields.size() + ", expected=" + names + ", line='"
                                + line.text() + "'",
                        file,
                        line.position());
            }
            for (int i = 0; i < names.size(); i++) {
                boolean isTopic = names.get(i).equals("topic");
                if (isTopic ? !fields.get(i).matches("[a-zA-Z0-9._-]{1,249}") : number(fields.get(i)) < 0) {
                    throw new InvalidLogException(
                            "no entry of a checkpoint: field=" + names.get(i) + ", line='" + line.text() + "'",
                            file,
                            line.position());
                }
            }
            entries.add(new Entry(line.position(), fields));
        }
        return entries;
    }

    /**
     * Parses a number.
     *
     * @param text digits
     * @return the number, -1 if the text is no number from 0 on
     */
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
