package io.tidemark.security.internal;

import io.tidemark.text.LogText;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.NanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts denials, and logs up to ten different ones and one authorizer failure in ten seconds. Thread-safe. */
final class DenialLog {
    private static final Logger LOG = LoggerFactory.getLogger(DenialLog.class);
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    private static final int LINES_MAX = 10;

    private final NanoClock clock;
    private final Set<String> logged = new HashSet<>();
    private boolean failureLogged;
    private long intervalStartNs;
    private long total;

    DenialLog(NanoClock clock) {
        this.clock = clock;
        this.intervalStartNs = clock.nanoTime();
    }

    synchronized void onDenied(String escapedText, String peer) {
        total++;
        advance();
        if (logged.size() < LINES_MAX && logged.add(escapedText)) {
            LOG.warn("denied a request: total={}, peer={}, {}", total, peer, escapedText);
        }
    }

    synchronized void onFailure(Throwable cause) {
        advance();
        if (!failureLogged) {
            failureLogged = true;
            // The exception's message may quote a client's text.
            LOG.error(
                    "the authorizer threw, so access is denied: cause={}, at={}",
                    LogText.escape(cause),
                    LogText.escape(Arrays.toString(cause.getStackTrace())));
        }
    }

    synchronized long total() {
        return total;
    }

    private void advance() {
        long nowNs = clock.nanoTime();
        if (nowNs - intervalStartNs >= INTERVAL_NS) {
            intervalStartNs = nowNs;
            logged.clear();
            failureLogged = false;
        }
    }
}
