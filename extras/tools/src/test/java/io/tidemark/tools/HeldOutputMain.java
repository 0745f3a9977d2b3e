package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.tools.system.Terminal;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.locks.LockSupport;

/** Runs a command, and holds it after its first output until a signal has interrupted it. */
public final class HeldOutputMain {
    private HeldOutputMain() {}

    public static void main(String[] args) {
        var held = new FileOutputStream(FileDescriptor.out) {
            private boolean hasWritten;

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                super.write(bytes, offset, length);
                while (!hasWritten && !Thread.currentThread().isInterrupted()) {
                    LockSupport.park();
                }
                hasWritten = true;
            }
        };
        var out = new PrintStream(new BufferedOutputStream(held), false, UTF_8);
        System.exit(Tidemark.run(new Terminal(System.in, out, System.err, false, /* isPiped= */ false), args));
    }
}
