package io.tidemark.conductor;

import io.tidemark.wire.WireFormatException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Requests that a lane forwards because they are the conductor's to answer. A flood of them must not fill the queue by
 * which the conductor hears of everything else, so only so many wait. Any thread.
 */
final class ForwardedRequests {
    /** Requests that may wait; more are dropped, and their senders' deadlines pass. */
    static final int WAITING_MAX = 4096;

    private final ConductorQueue queue;
    private final ConductorEventLogger log;
    private final AtomicInteger waiting = new AtomicInteger();

    /**
     * No requests yet.
     *
     * @param queue by which they reach the conductor's thread
     * @param log that tells what was dropped
     */
    ForwardedRequests(ConductorQueue queue, ConductorEventLogger log) {
        this.queue = queue;
        this.log = log;
    }

    /**
     * Hands a request over to the conductor's thread, or drops it when too many wait.
     *
     * @param request to be run there; what is wrong with its bytes is logged
     */
    void take(Runnable request) {
        if (waiting.incrementAndGet() > WAITING_MAX) {
            waiting.decrementAndGet();
            log.requestDropped();
            return;
        }
        queue.execute(() -> {
            waiting.decrementAndGet();
            try {
                request.run();
            } catch (WireFormatException broken) {
                log.brokenRequest(broken);
            }
        });
    }
}
