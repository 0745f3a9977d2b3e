package io.tidemark.coordination;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the retries of one candidate. A retry waits for one pause of the election's executor. While the service
 * rejects the candidate, the number of pauses doubles. Thread-safe.
 */
final class ElectionRetries {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionRetries.class);
    private static final int PAUSES_MAX = 8;

    private final Executor pause;
    private final Key key;
    /** The length of the last wait after a rejection; 0 if the service has accepted a request since. */
    private final AtomicInteger pauses = new AtomicInteger();

    ElectionRetries(Executor pause, Key key) {
        this.pause = pause;
        this.key = key;
    }

    /** Whether an operator can end the failure. The plain exception stands for a file that cannot be read. */
    static boolean isRejection(Throwable failure) {
        Throwable cause = Campaign.unwrap(failure);
        return cause instanceof AccessDeniedException || cause.getClass() == CoordinationException.class;
    }

    void afterPause(Runnable retry) {
        pause.execute(retry);
    }

    void after(Throwable failure, Runnable retry) {
        if (!isRejection(failure)) {
            afterPause(retry);
            return;
        }
        int count = pauses.updateAndGet(last -> Math.max(1, Math.min(PAUSES_MAX, 2 * last)));
        if (count == 1) {
            LOG.warn(
                    "The coordination service rejects a candidate, which retries until its session ends: key={},"
                            + " cause={}",
                    key,
                    Campaign.unwrap(failure).getMessage());
        }
        afterPauses(count, retry);
    }

    private void afterPauses(int count, Runnable retry) {
        pause.execute(count == 1 ? retry : () -> afterPauses(count - 1, retry));
    }

    void accepted() {
        pauses.set(0);
    }
}
