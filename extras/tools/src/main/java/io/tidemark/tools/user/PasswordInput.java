package io.tidemark.tools.user;

import io.tidemark.coordination.Secret;
import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Terminal;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads a new password from a file, the terminal or standard input. */
final class PasswordInput {
    private static final int LENGTH_MAX = 1024;

    private PasswordInput() {}

    static char[] read(Terminal terminal, @Nullable Path file) throws IOException {
        String password = file == null ? readInput(terminal) : Secret.file(file).reveal();
        if (password.isEmpty()
                || password.length() > LENGTH_MAX
                || password.lines().count() > 1) {
            throw new CommandFailure("the password must be one line of 1 to " + LENGTH_MAX + " characters");
        }
        return password.toCharArray();
    }

    @SuppressWarnings("SystemConsoleNull") // Also checks isTerminal where that exists.
    private static String readInput(Terminal terminal) throws IOException {
        Console console = System.console();
        if (!terminal.isInteractive() || console == null || !isTerminal(console)) {
            try {
                return TypedText.decodeStrictly(terminal.in().readNBytes(Secret.FILE_SIZE_BYTES_MAX))
                        .replaceFirst("[\r\n]+\\z", "");
            } catch (IllegalArgumentException malformed) {
                throw new CommandFailure(
                        "the password on standard input cannot be read: " + malformed.getMessage(), malformed);
            }
        }
        char[] first = console.readPassword("Password: ");
        if (first == null || !Arrays.equals(first, console.readPassword("Repeat the password: "))) {
            throw new CommandFailure("the passwords differ; nothing was changed");
        }
        String password = new String(first);
        // In the POSIX locale, the console silently replaces what is not ASCII.
        if (!console.charset().newEncoder().canEncode(password)) {
            throw new CommandFailure("the password is invalid in this locale: charset=" + console.charset()
                    + "; use --password-file with a UTF-8 file");
        }
        return password;
    }

    /** From Java 22, which added this method, a console may exist although the input is redirected. */
    private static boolean isTerminal(Console console) {
        try {
            return (Boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException olderJava) {
            return true;
        }
    }
}
