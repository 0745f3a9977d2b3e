package io.tidemark.jdbc;

import io.tidemark.log.thread.Runner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the lease of this instance's {@linkplain WriterIdentity token}, raises the {@linkplain ScanFloor floor} of the
 * relay's queries, and {@linkplain OtherClusterCounts counts} the rows of other clusters. It has its own thread,
 * because the relay's can wait for a broker, and must not wait for a count. Owned by that thread, except for
 * {@link #stop}.
 */
final class OutboxMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    /** A count of a large table is followed by a pause that is so many times as long. */
    private static final int PAUSE_FACTOR = 20;

    private final WriterIdentity writer;
    private final ScanFloor floor;
    private final OtherClusterCounts census;
    private final BooleanSupplier hasRows;
    private final long intervalNs;
    private volatile boolean isStopped;
    private long censusDueNs = System.nanoTime();
    private boolean hasFailed;

    OutboxMonitor(
            WriterIdentity writer,
            ScanFloor floor,
            OtherClusterCounts census,
            BooleanSupplier hasRows,
            Duration lease) {
        this.writer = writer;
        this.floor = floor;
        this.census = census;
        this.hasRows = hasRows;
        intervalNs = lease.toNanos() / 10;
    }

    void run() {
        Runner runner = new Runner("tidemark-outbox-monitor");
        Runnable step = this::step;
        while (!isStopped) {
            LockSupport.parkNanos(intervalNs);
            if (!Thread.interrupted() && !isStopped) {
                runner.attempt(step);
            }
        }
    }

    private void step() {
        try {
            writer.store();
            String clusterId = writer.clusterId();
            if (!hasRows.getAsBoolean()) {
                census.onEmpty();
            } else if (!clusterId.isEmpty()) {
                examineRows(clusterId);
            }
            hasFailed = false;
        } catch (SQLException | RuntimeException e) {
            if (!hasFailed && !isStopped) {
                LOG.warn("cannot check the clusters of the outbox's rows, and tries again: {}", e.toString());
            }
            hasFailed = true;
        }
    }

    private void examineRows(String clusterId) throws SQLException {
        try {
            if (census.mayHaveOthers()) {
                floor.raise(clusterId);
            }
        } finally {
            long startNs = System.nanoTime();
            if (startNs - censusDueNs >= 0) {
                census.take(clusterId);
                censusDueNs = startNs + PAUSE_FACTOR * (System.nanoTime() - startNs);
            }
        }
    }

    void stop(Thread thread) {
        isStopped = true;
        thread.interrupt();
    }
}
