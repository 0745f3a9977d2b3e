package io.tidemark.tools.backup;

import io.tidemark.log.RemoteLog;
import io.tidemark.text.Cells;
import io.tidemark.tools.system.Machine;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Prints the progress of long work. It goes by time, because the total is an estimate. Used by one thread. */
final class ProgressLines implements RemoteLog.Progress {
    static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(3);

    private final PrintStream err;
    private final String verb;
    private final LongSupplier nanoTime;
    private long shownNs;

    ProgressLines(PrintStream err, String verb) {
        this(err, verb, Machine::nanoTime);
    }

    ProgressLines(PrintStream err, String verb, LongSupplier nanoTime) {
        this.err = err;
        this.verb = verb;
        this.nanoTime = nanoTime;
        this.shownNs = nanoTime.getAsLong();
    }

    @Override
    public void update(long doneBytes, long totalBytes) {
        long nowNs = nanoTime.getAsLong();
        if (doneBytes > 0 && nowNs - shownNs >= INTERVAL_NS) {
            shownNs = nowNs;
            err.println(verb + " " + Cells.size(doneBytes) + " of about " + Cells.size(totalBytes));
        }
    }
}
