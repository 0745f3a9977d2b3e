package io.tidemark.tools.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The standard streams of a command. One that leads to a terminal is a {@link Screen}.
 *
 * @param out receives results
 * @param err receives progress and errors
 * @param isInteractive true if {@code err} is a terminal, so that a line can be redrawn
 * @param isPiped true if {@code out} is known to be a pipe or a socket, whose reader may stop early
 */
public record Terminal(InputStream in, PrintStream out, PrintStream err, boolean isInteractive, boolean isPiped) {
    private static final int FILE_TYPE = 0xF000;
    private static final int PIPE = 0x1000;
    private static final int SOCKET = 0xC000;
    private static final int BUFFER_SIZE = 1 << 16;

    /** Whether standard error is a terminal. The launcher sets it, because Java cannot tell for a single stream. */
    private static final String INTERACTIVE = "tidemark.interactive";

    /** The same for standard output. */
    private static final String SCREEN = "tidemark.screen";

    /** Returns this process's streams in UTF-8. The caller must flush {@code out}, which is buffered. */
    public static Terminal standard() {
        OutputStream stdout = new BufferedOutputStream(
                WindowsConsole.output(new FileOutputStream(FileDescriptor.out), "stdout"), BUFFER_SIZE);
        OutputStream stderr = WindowsConsole.output(new FileOutputStream(FileDescriptor.err), "stderr");
        PrintStream out = isScreen(SCREEN) ? new Screen(stdout, false) : new PrintStream(stdout, false, UTF_8);
        PrintStream err = isScreen(INTERACTIVE) ? new Screen(stderr, true) : new PrintStream(stderr, true, UTF_8);
        // On JDK 17, readAllBytes and readNBytes of an unwrapped FileInputStream seek, which fails on a pipe.
        InputStream in = new BufferedInputStream(WindowsConsole.input(new FileInputStream(FileDescriptor.in)));
        return new Terminal(in, out, err, Boolean.getBoolean(INTERACTIVE), isOutputPiped());
    }

    /** Without a launcher's answer, as on Windows, Java knows whether both input and output are a terminal. */
    private static boolean isScreen(String property) {
        return System.getProperty(property) == null ? WindowsConsole.isPresent() : Boolean.getBoolean(property);
    }

    private static boolean isOutputPiped() {
        try {
            int type = (Integer) Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") & FILE_TYPE;
            return type == PIPE || type == SOCKET;
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            // Windows has no such file.
            return false;
        }
    }
}
