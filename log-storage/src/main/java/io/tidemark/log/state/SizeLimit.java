package io.tidemark.log.state;

import io.tidemark.log.CleanupPolicy;
import io.tidemark.log.LogConfig;
import io.tidemark.log.SizeLimitException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.retention.SizeLimitPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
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

        RetentionRules retentionRules();

        long sizeBytes();

        boolean isFailed();
    }

    private final long bytesMax;
    private final Supplier<? extends List<? extends Counted>> logs;
    private final AtomicLong keptBytes = new AtomicLong();
    private final AtomicBoolean hasRejected = new AtomicBoolean();
    private final Object changeLock = new Object();
    /** Guarded by {@code changeLock}. */
    private long changes;

    private volatile boolean isStale = true;
    private volatile long segmentBytesMax = Long.MAX_VALUE;

    public SizeLimit(long bytesMax, Supplier<? extends List<? extends Counted>> logs) {
        this.bytesMax = bytesMax;
        this.logs = logs;
    }

    public boolean appliesTo(LogConfig config) {
        return bytesMax != LogConfig.UNLIMITED
                && (config.cleanupPolicy() == CleanupPolicy.NONE || LogSettings.isTiered(config));
    }

    public static boolean isUnlimited(LogConfig config, RetentionRules rules) {
        return config.cleanupPolicy().deletes()
                && rules.ageMaxMs() == Long.MAX_VALUE
                && rules.bytesMax() == Long.MAX_VALUE;
    }

    /** Returns whether a log rolls at {@link #segmentBytesMax}. */
    public boolean rollsEarly(LogSettings log) {
        return bytesMax != LogConfig.UNLIMITED
                && (appliesTo(log.config()) || isUnlimited(log.config(), log.retentionRules()));
    }

    /** Counts a new batch, or throws if it does not fit. */
    public void take(TopicPartition partition, int length) {
        if (isStale) {
            recount();
        }
        if (keptBytes.addAndGet(length) > bytesMax) {
            final long kept = keptBytes.addAndGet(-length);
            hasRejected.set(true);
            throw new SizeLimitException("the size limit is reached, and cleanup.policy=none deletes nothing: log="
                    + partition + ", data.bytes.max=" + bytesMax + ", undeletableBytes=" + kept + ", batchBytes="
                    + length + "; nothing of the batch was stored, delete records or raise the limit; a log with an"
                    + " archive has room again after its upload");
        }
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
        int limited = 0;
        final Map<String, Long> unlimited = new HashMap<>();
        for (final Counted log : logs.get()) {
            if (log.isFailed()) {
                continue;
            }
            if (!log.config().cleanupPolicy().deletes() || LogSettings.isTiered(log.config())) {
                bytes += log.sizeBytes();
                limited += appliesTo(log.config()) ? 1 : 0;
            } else if (isUnlimited(log.config(), log.retentionRules())) {
                unlimited.merge(log.partition().topic(), log.sizeBytes(), Long::sum);
                limited++;
            }
        }
        for (final long topicBytes : unlimited.values()) {
            bytes += Math.min(topicBytes, SizeLimitPolicy.shareOf(bytesMax, unlimited.size()));
        }
        keptBytes.set(bytes);
        segmentBytesMax = Math.max(LogConfig.EXTENT_BYTES_MIN, bytesMax / SEGMENTS / Math.max(1, limited));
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
        synchronized (changeLock) {
            changes++;
            changeLock.notifyAll();
        }
    }

    /** Call after a batch was counted but not stored. */
    public void recountLater() {
        isStale = true;
    }

    /** Returns the number of {@linkplain #invalidate changes}. */
    public long changes() {
        synchronized (changeLock) {
            return changes;
        }
    }

    /** Waits for a change after the given number, and returns whether there was one. May return early. */
    @SuppressWarnings("WaitNotInLoop") // The caller has the loop.
    public boolean awaitChange(long known, long timeoutNs) throws InterruptedException {
        synchronized (changeLock) {
            if (changes == known) {
                TimeUnit.NANOSECONDS.timedWait(changeLock, timeoutNs);
            }
            return changes != known;
        }
    }

    /** Returns whether an append was rejected since the last call. */
    public boolean pollRejection() {
        return hasRejected.getAndSet(false);
    }
}
