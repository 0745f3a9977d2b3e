package io.tidemark.tools.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.nio.charset.Charset;
import org.apache.commons.io.function.Uncheck;
import org.apache.commons.io.output.WriterOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts between UTF-8 and the code page of a Windows console. Files, pipes and the terminals of other systems are
 * left unchanged.
 *
 * <p>A {@code PrintStream} with the console's charset would convert only strings, but records and JSON are bytes.
 */
final class WindowsConsole {
    private WindowsConsole() {}

    /** Wraps the stream named {@code stdout} or {@code stderr} if it is a console. */
    static OutputStream output(OutputStream stream, String name) {
        Charset codePage = codePage(name);
        return codePage == null ? stream : output(stream, codePage);
    }

    /** Wraps standard input if it is a console. Java can tell only if standard output is one too. */
    static InputStream input(InputStream stream) {
        Charset codePage = codePage("stdout");
        return codePage != null && isPresent() ? new Input(stream, codePage) : stream;
    }

    /** Whether standard input and output are a terminal. JDK 22 to 24 also have a console for redirected streams. */
    @SuppressWarnings("SystemConsoleNull") // Also checks isTerminal where that exists.
    static boolean isPresent() {
        Console console = System.console();
        try {
            return console != null
                    && (Boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException beforeJdk22) {
            return true;
        }
    }

    /** For a file or pipe, JDK 17 sets no encoding, and later ones set the native encoding. */
    private static @Nullable Charset codePage(String stream) {
        String name = System.getProperty("sun." + stream + ".encoding", System.getProperty(stream + ".encoding"));
        if (!Machine.isWindows() || name == null || name.equals(System.getProperty("native.encoding"))) {
            return null;
        }
        return Charset.isSupported(name) && !Charset.forName(name).equals(UTF_8) ? Charset.forName(name) : null;
    }

    /** Takes UTF-8, and must be flushed. What the code page lacks becomes a question mark. */
    static OutputStream output(OutputStream console, Charset codePage) {
        return Uncheck.get(
                WriterOutputStream.builder().setCharset(UTF_8).setWriter(new OutputStreamWriter(console, codePage)));
    }

    /** Returns UTF-8 as soon as a line is typed, whereas {@code ReaderInputStream} waits for a full buffer. */
    static final class Input extends InputStream {
        private final Reader console;
        private final char[] text = new char[4096];
        private ByteArrayInputStream converted = new ByteArrayInputStream(new byte[0]);

        Input(InputStream console, Charset codePage) {
            this.console = new InputStreamReader(console, codePage);
        }

        @Override
        public int read() throws IOException {
            return filled().read();
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            return length == 0 ? 0 : filled().read(bytes, offset, length);
        }

        private InputStream filled() throws IOException {
            if (converted.available() == 0) {
                converted =
                        new ByteArrayInputStream(new String(text, 0, Math.max(0, console.read(text))).getBytes(UTF_8));
            }
            return converted;
        }
    }
}
