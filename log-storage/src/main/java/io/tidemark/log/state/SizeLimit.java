package io.tidemark.log.state;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import io.tidemark.log.SizeLimitException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.thread.Signal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Admits appends to the logs that are never cleaned up, while the records that the store may not delete fit its size
 * limit. Appends add to a counter, which is recomputed after anything else has changed a size. Thread-safe.
 */
public final class SizeLimit {
    /** Segments for each log without limited retention in a full store. Only whole segments free space. */
    private static final int SEGMENTS = 8;

    /** An open log, as far as the limit needs to know it. */
    public interface Counted {
        TopicPartition partition();

        LogConfig config();

        /** See {@link LogSettings#isUnlimited}. */
        boolean isUnlimited();

        long sizeBytes();

        /** Returns the bytes that were admitted, until {@link #sizeBytes} includes them or their append has failed. */
        long pendingBytes();

        boolean isFailed();
    }

    private final long bytesMax;
    private final Supplier<? extends List<? extends Counted>> logs;
    private final AtomicBoolean hasRejected = new AtomicBoolean();
    private final Signal changed = new Signal();
    private final AtomicLong changes = new AtomicLong();

    /** Guarded by {@code this}. */
    private long keptBytes;
    /** Whether the last count met a pending batch, which it may have counted twice. Guarded by {@code this}. */
    private boolean isUpperBound;

    private volatile boolean isStale = true;
    private volatile long segmentBytesMax;

    public SizeLimit(long bytesMax, Supplier<? extends List<? extends Counted>> logs) {
        this.bytesMax = bytesMax;
        this.logs = logs;
        segmentBytesMax = segmentBytesFor(1);
    }

    public boolean isSet() {
        return bytesMax != LogConfig.UNLIMITED;
    }

    public boolean appliesTo(LogConfig config) {
        return bytesMax != LogConfig.UNLIMITED
                && (config.cleanupPolicy() == CleanupPolicy.NONE || LogSettings.isTiered(config));
    }

    /** Returns whether a log rolls at {@link #segmentBytesMax}. */
    public boolean rollsEarly(LogSettings log) {
        return bytesMax != LogConfig.UNLIMITED && (appliesTo(log.config()) || log.isUnlimited());
    }

    /**
     * Counts a new batch, or throws if it does not fit.
     *
     * @param admitted is set to the length before any later count, and is part of the log's pending bytes
     */
    public synchronized void take(TopicPartition partition, int length, AtomicInteger admitted) {
        if (isStale || (isUpperBound && keptBytes + length > bytesMax)) {
            recount();
        }
        if (keptBytes + length > bytesMax) {
            hasRejected.set(true);
            throw new SizeLimitException("the size limit is reached, and cleanup.policy=none deletes nothing: log="
                    + partition + ", data.bytes.max=" + bytesMax + ", undeletableBytes=" + keptBytes + ", batchBytes="
                    + length + "; nothing of the batch was stored, delete records or raise the limit; a log with an"
                    + " archive has room again after its upload");
        }
        keptBytes += length;
        admitted.set(length);
    }

    /** Returns the size at which such a log rolls, so that deleting a part of its records frees space. */
    public long segmentBytesMax() {
        if (isStale) {
            recount();
        }
        return segmentBytesMax;
    }

    /** Returns the local size of a log with an archive. The rest of its share takes the records that await upload. */
    public long tieredBytesMax() {
        return bytesMax == LogConfig.UNLIMITED
                ? Long.MAX_VALUE
                : Math.min(bytesMax / 2, segmentBytesMax() * SEGMENTS / 2);
    }

    private synchronized void recount() {
        isStale = false;
        long bytes = 0;
        long pending = 0;
        int limited = 0;
        final Map<String, Long> unlimited = new HashMap<>();
        for (final Counted log : logs.get()) {
            if (log.isFailed()) {
                continue;
            }
            if (!log.config().cleanupPolicy().deletes() || LogSettings.isTiered(log.config())) {
                // In this order, so that a batch that is stored in between is not missed.
                pending += log.pendingBytes();
                bytes += log.sizeBytes();
                limited += appliesTo(log.config()) ? 1 : 0;
            } else if (log.isUnlimited()) {
                unlimited.merge(log.partition().topic(), log.sizeBytes(), Long::sum);
                limited++;
            }
        }
        for (final long topicBytes : unlimited.values()) {
            bytes += Math.min(topicBytes, RetentionRules.shareOf(bytesMax, unlimited.size()));
        }
        keptBytes = bytes + pending;
        isUpperBound = pending > 0;
        segmentBytesMax = segmentBytesFor(Math.max(1, limited));
    }

    private long segmentBytesFor(int logCount) {
        return Math.max(LogConfig.EXTENT_BYTES_MIN, bytesMax / SEGMENTS / logCount);
    }

    /** Returns the open logs that share the limit. */
    public List<? extends Counted> logs() {
        return logs.get();
    }

    public long bytesMax() {
        return bytesMax;
    }

    /** Call after a change of the open logs, their policies or their sizes. Wakes the appends that wait for space. */
    public void invalidate() {
        isStale = true;
        changes.incrementAndGet();
        changed.wakeAll();
    }

    /** Call after a batch was counted but not stored. */
    public void recountLater() {
        isStale = true;
    }

    /** Returns the number of {@linkplain #invalidate changes}. */
    public long changes() {
        return changes.get();
    }

    /** Waits for a change after the given number, and returns whether there was one. */
    public boolean awaitChange(long known, long timeoutNs) throws InterruptedException {
        return changed.await(() -> changes.get() != known, timeoutNs);
    }

    /** Returns whether an append was rejected since the last call. */
    public boolean pollRejection() {
        return hasRejected.getAndSet(false);
    }
}
