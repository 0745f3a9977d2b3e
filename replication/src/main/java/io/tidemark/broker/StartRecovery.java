package io.tidemark.broker;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.RecoveryListener;
import io.tidemark.log.RecoveryReport;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.NanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers uncleanly closed logs in parallel before the broker registers, and logs progress at most once a second. A
 * log that cannot be recovered is left unchanged and handled when its replica is opened. Single use; the callbacks are
 * serialized.
 */
final class StartRecovery implements RecoveryListener {
    private static final Logger LOG = LoggerFactory.getLogger(StartRecovery.class);
    private static final long LINE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final int brokerId;
    private final NanoClock nanoClock;
    private final long beganNs;
    private long lastLineNs;
    private long scannedBytes;
    private int failed;
    private int total;

    StartRecovery(int brokerId, NanoClock nanoClock) {
        this.brokerId = brokerId;
        this.nanoClock = nanoClock;
        beganNs = nanoClock.nanoTime();
        lastLineNs = beganNs;
    }

    /** Recovers the logs and waits for completion. No log of the store may be open. */
    void run(LogStore store, LogConfig logConfig, Executor executor) {
        store.recoverAll(logConfig, executor, this);
        if (total > 0) {
            LOG.info(
                    "broker {} has recovered its logs: recovered={}, failed={}, scannedBytes={}, millis={}",
                    brokerId,
                    total - failed,
                    failed,
                    scannedBytes,
                    TimeUnit.NANOSECONDS.toMillis(nanoClock.nanoTime() - beganNs));
        }
    }

    @Override
    public void recovered(TopicPartition partition, RecoveryReport report, long logEndOffset, int done, int all) {
        scannedBytes += report.scannedBytes();
        if (report.lostOffsets() > 0) {
            LOG.warn(
                    "broker {} lost flushed records of {} because files are missing or truncated: logEndOffset={},"
                            + " lostOffsets={}; this replica does not count as complete until it has caught up",
                    brokerId,
                    partition,
                    logEndOffset,
                    report.lostOffsets());
        }
        progress(done, all);
    }

    @Override
    public void failed(TopicPartition partition, StorageException failure, int done, int all) {
        failed++;
        LOG.warn(
                "broker {} cannot recover the log of {}; it is left unchanged: {}, cause={}",
                brokerId,
                partition,
                String.valueOf(failure.getMessage()),
                failure.getCause() == null ? "none" : failure.getCause().toString());
        progress(done, all);
    }

    private void progress(int done, int all) {
        total = all;
        long nowNs = nanoClock.nanoTime();
        if (done < all && nowNs - lastLineNs >= LINE_INTERVAL_NS) {
            lastLineNs = nowNs;
            LOG.info(
                    "broker {} is recovering its logs: done={}, total={}, failed={}, scannedBytes={}",
                    brokerId,
                    done,
                    all,
                    failed,
                    scannedBytes);
        }
    }
}
