package io.tidemark.tools.demo;

import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Screen;
import io.tidemark.tools.system.Terminal;
import java.util.Locale;

/**
 * Prints the steps of a run to standard error. On a terminal, progress is one line that the next step replaces.
 * Elsewhere it is printed when the first record is done, and then after 10 s without output. Thread-safe.
 */
final class ProgressPrinter {
    private static final long REWRITE_INTERVAL_NS = 100_000_000;
    private static final long LINE_INTERVAL_NS = 10_000_000_000L;

    private final Terminal terminal;
    private final long intervalNs;
    private int openLineLength;
    private boolean isSilent;
    private boolean hasProgress;
    private long lastOutputNs;

    ProgressPrinter(Terminal terminal) {
        this.terminal = terminal;
        this.intervalNs = terminal.isInteractive() ? REWRITE_INTERVAL_NS : LINE_INTERVAL_NS;
    }

    /** Formats a line whose text starts in the same column as that of the others. */
    static String line(String label, String format, Object... args) {
        return String.format(Locale.ROOT, "%-12s %s", label, String.format(Locale.ROOT, format, args));
    }

    synchronized void step(String label, String format, Object... args) {
        if (!isSilent) {
            eraseProgress();
            terminal.err().println(line(label, format, args));
            lastOutputNs = Machine.nanoTime();
        }
    }

    synchronized void progress(String label, long done, long total) {
        long nowNs = Machine.nanoTime();
        if (isSilent || done == 0 || (hasProgress && nowNs - lastOutputNs < intervalNs)) {
            return;
        }
        hasProgress = true;
        lastOutputNs = nowNs;
        String text = line(label, "%,d of %,d records so far", done, total);
        if (terminal.isInteractive()) {
            eraseProgress();
            terminal.err().print(text);
            openLineLength = text.length();
        } else {
            terminal.err().println(text);
        }
    }

    /** Suppresses further output, because failures during shutdown are expected. */
    synchronized void mute() {
        eraseProgress();
        isSilent = true;
    }

    /** Makes room for other output. Uses no escape sequence, which a Windows console may print literally. */
    synchronized void eraseProgress() {
        if (openLineLength > 0) {
            Screen.unescaped(terminal.err()).print("\r" + " ".repeat(openLineLength) + "\r");
            terminal.err().flush();
            openLineLength = 0;
        }
    }
}
