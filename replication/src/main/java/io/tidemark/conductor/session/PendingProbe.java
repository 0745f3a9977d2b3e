package io.tidemark.conductor.session;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The probe that a registration attempt is waiting for, if any. Owned by the conductor. */
final class PendingProbe {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);

    private @Nullable CompletableFuture<Boolean> reply;
    private long deadlineNs;

    /** Starts the timeout, and returns its argument. */
    CompletableFuture<Boolean> begin(CompletableFuture<Boolean> started, long nowNs) {
        reply = started;
        deadlineNs = nowNs + TIMEOUT_NS;
        return started;
    }

    boolean isOverdue(long nowNs) {
        return reply != null && deadlineNs - nowNs <= 0;
    }

    /** Ends the probe, unless it has had its reply. */
    void end() {
        if (reply != null) {
            reply.complete(false);
            reply = null;
        }
    }
}
