package io.tidemark.client.internal.producer;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.text.LogText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs records that failed after acks NONE had completed their sends, at most once a second. Client thread only. */
final class LateFailures {
    private static final Logger LOG = LoggerFactory.getLogger(LateFailures.class);
    private static final long INTERVAL_NS = 1_000_000_000L;

    private @Nullable TidemarkException unlogged;
    private long records;
    private long quietUntilNs;

    void check(BatchDelivery batch, long nowNs) {
        final TidemarkException failure = batch.unreportedFailure();
        if (failure != null) {
            if (records == 0) {
                quietUntilNs = nowNs;
            }
            unlogged = failure;
            records += batch.failedCount();
            tick(nowNs);
        }
    }

    void tick(long nowNs) {
        if (unlogged != null && Deadlines.passed(nowNs, quietUntilNs)) {
            quietUntilNs = Deadlines.after(nowNs, INTERVAL_NS);
            log();
        }
    }

    void log() {
        if (unlogged != null) {
            LOG.error(
                    "records sent with acks NONE have failed: totalRecords={}, lastCause={}; with acks LEADER"
                            + " or ALL, each send reports its own failure",
                    records,
                    LogText.escape(unlogged.getMessage()));
            unlogged = null;
        }
    }
}
