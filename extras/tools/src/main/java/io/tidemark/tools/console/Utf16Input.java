package io.tidemark.tools.console;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.tools.system.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/** Converts UTF-16 with a byte order mark, as Windows PowerShell writes it, to UTF-8. */
final class Utf16Input extends InputStream {
    private final Reader text;
    private final char[] chars = new char[4096];
    private ByteBuffer converted = ByteBuffer.allocate(0);

    private Utf16Input(InputStream in) {
        text = new InputStreamReader(in, UTF_16.newDecoder());
    }

    /** Waits for the first bytes. Returns a stream that converts the input if they are a mark, or repeats it. */
    static InputStream ifMarked(InputStream in) throws IOException {
        int first = in.read();
        if (first < 0) {
            return InputStream.nullInputStream();
        }
        int second = first >= 0xfe ? in.read() : -1;
        byte[] start = second < 0 ? new byte[] {(byte) first} : new byte[] {(byte) first, (byte) second};
        InputStream whole = new SequenceInputStream(new ByteArrayInputStream(start), in);
        return first + second == 0xfe + 0xff ? new Utf16Input(whole) : whole;
    }

    @Override
    public int read() throws IOException {
        return fill() ? converted.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, converted.remaining());
        converted.get(target, offset, count);
        return count;
    }

    private boolean fill() throws IOException {
        try {
            if (!converted.hasRemaining()) {
                // The decoder never splits a surrogate pair between reads of more than one character.
                int count = Math.max(0, text.read(chars));
                converted = ByteBuffer.wrap(new String(chars, 0, count).getBytes(UTF_8));
            }
            return converted.hasRemaining();
        } catch (CharacterCodingException malformed) {
            throw new CommandFailure(
                    "the input starts with a UTF-16 byte order mark, but is not UTF-16; --keep-cr sends its bytes"
                            + " unchanged",
                    malformed);
        }
    }
}
