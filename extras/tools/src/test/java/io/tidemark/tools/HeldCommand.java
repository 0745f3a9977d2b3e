package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.tools.system.Terminal;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.Arrays;

/** Runs a command until it has printed a given line, so that a test can kill its process at exactly that point. */
public final class HeldCommand {
    private HeldCommand() {}

    /** The first argument is the start of the line, and the others are the command. */
    public static void main(String[] args) {
        PrintStream held = new PrintStream(System.out, true, UTF_8) {
            private final StringBuilder text = new StringBuilder("\n");

            @Override
            public void write(byte[] bytes, int offset, int length) {
                super.write(bytes, offset, length);
                text.append(new String(bytes, offset, length, UTF_8));
                if (text.indexOf("\n" + args[0]) >= 0 && text.charAt(text.length() - 1) == '\n') {
                    haltWithParent();
                }
            }
        };
        Tidemark.run(
                new Terminal(System.in, held, held, false, /* isPiped= */ false),
                Arrays.copyOfRange(args, 1, args.length));
    }

    private static void haltWithParent() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Runtime.getRuntime().halt(1);
    }
}
