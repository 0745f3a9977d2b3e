package io.tidemark.tools.system;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The standard streams of a command.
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

    /** Set by the launcher, because terminal detection differs between Java versions. */
    private static final String INTERACTIVE = "tidemark.interactive";

    /** Returns this process's streams in UTF-8. The caller must flush {@code out}, which is buffered. */
    public static Terminal standard() {
        PrintStream out = new PrintStream(
                new BufferedOutputStream(
                        WindowsConsole.output(new FileOutputStream(FileDescriptor.out), "stdout"), BUFFER_SIZE),
                false,
                StandardCharsets.UTF_8);
        PrintStream err = new PrintStream(
                WindowsConsole.output(new FileOutputStream(FileDescriptor.err), "stderr"),
                true,
                StandardCharsets.UTF_8);
        // On JDK 17, readAllBytes and readNBytes of an unwrapped FileInputStream seek, which fails on a pipe.
        InputStream in = new BufferedInputStream(WindowsConsole.input(new FileInputStream(FileDescriptor.in)));
        return new Terminal(in, out, err, Boolean.getBoolean(INTERACTIVE), isOutputPiped());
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
