package io.tidemark.tools.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A stream to a terminal that shows whatever could control it as text: control characters, overrides of the text
 * direction, and bytes that are not UTF-8. Tabs and line ends stay, as do the joiners that emoji and some scripts need.
 */
public final class Screen extends PrintStream {
    private final PrintStream unescaped;

    Screen(OutputStream terminal, boolean flushesEachWrite) {
        super(new Escaper(terminal), flushesEachWrite, UTF_8);
        this.unescaped = new PrintStream(terminal, true, UTF_8);
    }

    /** Returns a stream to the same place that escapes nothing, for the command's own colours and redrawn lines. */
    public static PrintStream unescaped(PrintStream stream) {
        return stream instanceof Screen screen ? screen.unescaped : stream;
    }

    /** Guarded by the screen's lock. */
    private static final class Escaper extends FilterOutputStream {
        private static final Pattern CONTROL =
                Pattern.compile("(?!\\t|\\r?\\n)[\\p{Cc}\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}]");

        private final CharsetDecoder decoder = UTF_8.newDecoder();
        private final ByteBuffer pending = ByteBuffer.allocate(8192);

        Escaper(OutputStream out) {
            super(out);
        }

        @Override
        public void write(int next) throws IOException {
            if (!pending.put((byte) next).hasRemaining()) {
                drain();
            }
        }

        @Override
        public void flush() throws IOException {
            drain();
            out.flush();
        }

        /** Keeps the start of an incomplete character. */
        private void drain() throws IOException {
            CharBuffer text = CharBuffer.allocate(4 * pending.flip().remaining());
            while (decoder.decode(pending, text, false).isError()) {
                text.put("\\x" + HexFormat.of().toHexDigits(pending.get()));
            }
            pending.compact();
            String shown = CONTROL.matcher(text.flip())
                    .replaceAll(control ->
                            "\\\\u" + HexFormat.of().toHexDigits(control.group().charAt(0)));
            out.write(shown.getBytes(UTF_8));
        }
    }
}
