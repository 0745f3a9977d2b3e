package io.tidemark.tools.console;

import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;
import static org.apache.commons.io.ByteOrderMark.UTF_32BE;
import static org.apache.commons.io.ByteOrderMark.UTF_32LE;
import static org.apache.commons.io.ByteOrderMark.UTF_8;

import io.tidemark.client.ProducerRecord;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Terminal;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.commons.io.input.ReaderInputStream;
import org.jspecify.annotations.Nullable;

/** Makes a record of each line, without what editors add to a file: a byte order mark, and blank lines at its end. */
final class LineRecords implements RecordInput {
    /** Bounds the blank lines that wait for a line with content. Beyond it, the oldest count as content. */
    private static final int HELD_BYTES_MAX = 1 << 16;

    private final String topic;
    private final byte @Nullable [] separator;
    private final boolean isExact;
    private final PrintStream notes;
    private final ByteLines lines;
    private final Deque<byte[]> held = new ArrayDeque<>();
    private int heldBytes;
    private long line;

    LineRecords(Terminal terminal, String topic, byte @Nullable [] separator, boolean keepsCr) throws IOException {
        this.topic = topic;
        this.separator = separator;
        // With keys, a mark would send the first key to another partition, and a blank line cannot be a record.
        this.isExact = keepsCr && separator == null;
        this.notes = terminal.err();
        this.lines = new ByteLines(isExact ? terminal.in() : unmarked(terminal.in(), keepsCr), keepsCr);
    }

    /** Drops a byte order mark, and converts the UTF-16 or UTF-32 that it announces. Other bytes are copied. */
    private InputStream unmarked(InputStream source, boolean keepsUtf16) throws IOException {
        InputStream in = new BufferedInputStream(source);
        in.mark(1);
        int first = in.read();
        in.reset();
        // BOMInputStream reads ahead, so a short line would wait for the next. A mark starts with 0 or from 0xEF on.
        if (first != 0 && first < 0xEF) {
            return first < 0 ? InputStream.nullInputStream() : in;
        }
        BOMInputStream.Builder marks = BOMInputStream.builder().setInputStream(in);
        BOMInputStream rest =
                (keepsUtf16 ? marks : marks.setByteOrderMarks(UTF_8, UTF_16LE, UTF_16BE, UTF_32LE, UTF_32BE)).get();
        if (rest.hasBOM() && !rest.getBOM().equals(UTF_8)) {
            return ReaderInputStream.builder()
                    .setReader(new InputStreamReader(
                            rest, Charset.forName(rest.getBOMCharsetName()).newDecoder()))
                    .setCharset(StandardCharsets.UTF_8)
                    .get();
        } else if (rest.hasBOM()) {
            notes.println("ignored the byte order mark at the start of the input");
        }
        return rest;
    }

    @Override
    public @Nullable ProducerRecord next() throws IOException {
        while (held.isEmpty() || (isBlank(held.getLast()) && heldBytes <= HELD_BYTES_MAX)) {
            byte[] read = lines.next();
            if (read == null) {
                if (!held.isEmpty()) {
                    notes.println("ignored blank lines at the end of the input: lines=" + held.size());
                }
                return null;
            }
            held.add(read);
            heldBytes += read.length + 1;
        }
        byte[] content = held.remove();
        heldBytes -= content.length + 1;
        line++;
        return separator == null ? new ProducerRecord(topic, content) : split(content, separator);
    }

    @Override
    public long line() {
        return line;
    }

    private boolean isBlank(byte[] content) {
        for (byte each : content) {
            if (each != ' ' && each != '\t' && each != '\r') {
                return false;
            }
        }
        return !isExact && (separator == null || indexOf(content, separator) < 0);
    }

    private ProducerRecord split(byte[] content, byte[] between) {
        int at = indexOf(content, between);
        if (at < 0) {
            String shown = new String(between, StandardCharsets.UTF_8);
            throw new CommandFailure("a line has no key separator: line=" + line + ", keySeparator=" + shown
                    + (shown.equals("\\t")
                            ? "; that is a backslash and a t; for a tab, write $'\\t' in Bash"
                            : "; correct the input or omit --key-separator"));
        }
        // Files that were joined have a mark before their first keys.
        int mark = UTF_8.length();
        int start = at >= mark && Arrays.equals(content, 0, mark, UTF_8.getBytes(), 0, mark) ? mark : 0;
        return new ProducerRecord(
                topic,
                Arrays.copyOfRange(content, start, at),
                Arrays.copyOfRange(content, at + between.length, content.length));
    }

    private static int indexOf(byte[] content, byte[] wanted) {
        for (int at = 0; at <= content.length - wanted.length; at++) {
            if (Arrays.equals(content, at, at + wanted.length, wanted, 0, wanted.length)) {
                return at;
            }
        }
        return -1;
    }
}
