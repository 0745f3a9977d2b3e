package io.tidemark.pipeline;

import io.tidemark.pipeline.context.LaneContext;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a lane's permanent failure and releases its waiters, however long memory is short. Owned by the lane. */
final class LaneFence {
    private static final Logger LOG = LoggerFactory.getLogger(LaneFence.class);

    private final LaneContext context;
    private final BooleanSupplier failRequests;
    private @Nullable Throwable unfinished;

    /** {@code failRequests} returns false if it ran out of memory. */
    LaneFence(LaneContext context, BooleanSupplier failRequests) {
        this.context = context;
        this.failRequests = failRequests;
    }

    void begin(Throwable cause) {
        unfinished = cause;
        resume();
    }

    /** Returns whether the lane must call {@link #resume} soon. */
    boolean isUnfinished() {
        return unfinished != null;
    }

    void resume() {
        try {
            if (unfinished != null) {
                finish(unfinished);
            }
        } catch (OutOfMemoryError e) {
            // The lane's timer repeats it.
        }
    }

    private void finish(Throwable cause) {
        context.conductor().laneFailed(cause);
        if (failRequests.getAsBoolean()) {
            LOG.error(
                    "Lane {} of broker {} failed and now rejects all requests; restart the broker",
                    context.config().lane(),
                    context.config().brokerId(),
                    cause);
            unfinished = null;
        }
    }
}
