package io.tidemark.tools.console;

import io.tidemark.tools.system.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Splits a stream into lines without decoding it. */
final class ByteLines {
    /** More than any broker accepts. Keeps input without line ends from filling the heap. */
    static final int LINE_BYTES_MAX = 16 << 20;

    private final InputStream in;
    private final boolean keepsCarriageReturn;
    private final byte[] buffer = new byte[1 << 16];
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private int position;
    private int limit;
    private long number;

    ByteLines(InputStream in, boolean keepsCarriageReturn) {
        this.in = in;
        this.keepsCarriageReturn = keepsCarriageReturn;
    }

    /** Returns the next line without its LF or CRLF, or null at the end. The last line needs no terminator. */
    byte @Nullable [] next() throws IOException {
        number++;
        line.reset();
        while (fill()) {
            int start = position;
            while (position < limit && buffer[position] != '\n') {
                position++;
            }
            if (line.size() + position - start > LINE_BYTES_MAX) {
                throw new CommandFailure("a line is too long for any broker: line=" + number + ", bytes>"
                        + LINE_BYTES_MAX + "; split it with LF, because CR alone ends no line");
            }
            line.write(buffer, start, position - start);
            if (position < limit) {
                position++;
                return checked(withoutCarriageReturn());
            }
        }
        return line.size() == 0 ? null : checked(withoutCarriageReturn());
    }

    /** Splitting at CR would be a guess, because a binary value may contain it too. */
    private byte[] checked(byte[] content) throws IOException {
        if (number == 1
                && !keepsCarriageReturn
                && new String(content, StandardCharsets.ISO_8859_1).contains("\r")
                && !fill()) {
            throw new CommandFailure("the lines of the input end with CR alone: line=1; convert them with"
                    + " tr '\\r' '\\n', or add --keep-cr to send the input as one record");
        }
        return content;
    }

    private byte[] withoutCarriageReturn() {
        byte[] bytes = line.toByteArray();
        boolean isCrLf = bytes.length > 0 && bytes[bytes.length - 1] == '\r';
        return isCrLf && !keepsCarriageReturn ? Arrays.copyOf(bytes, bytes.length - 1) : bytes;
    }

    /** Does not read again after the end, because a terminal would wait for more. */
    private boolean fill() throws IOException {
        if (position == limit) {
            position = 0;
            try {
                limit = in.read(buffer);
            } catch (CharacterCodingException malformed) {
                throw new CommandFailure(
                        "the input starts with a byte order mark, but is not in that encoding; --keep-cr sends its"
                                + " bytes unchanged",
                        malformed);
            }
        }
        return limit >= 0;
    }
}
