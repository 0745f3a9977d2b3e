package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * The periodic commits of a listener, of which one is in flight at a time, and the last commit of an assignment.
 * Dispatcher's thread only.
 *
 * <p>A transactional listener makes no periodic ones. If a commit of offset 100 arrived after the transaction that
 * commits 150, the next owner would repeat the sends of 50 records.
 */
final class Commits {
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The interval grows with the longest metadata, so that a partition commits at most so much in each. */
    private static final int LENGTH_PER_INTERVAL = 4096;

    private final ListenerReport report;
    private final Map<TopicPartition, OffsetAndMetadata> stored = new HashMap<>();
    private @Nullable CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> inFlight;
    private long dueNs;

    Commits(ListenerReport report, long nowNs) {
        this.report = report;
        this.dueNs = nowNs;
    }

    /** Commits the changed offsets if that is due. Returns how long the next call can wait. */
    long tick(Consumer consumer, Backlogs backlogs, long nowNs) {
        if (!Deadlines.passed(nowNs, dueNs)) {
            return Deadlines.left(nowNs, dueNs);
        }
        dueNs = nowNs + INTERVAL_NS;
        if (inFlight == null || inFlight.isDone()) {
            finish(nowNs);
            final Map<TopicPartition, OffsetAndMetadata> offsets = backlogs.committable(false);
            final int longest = offsets.values().stream()
                    .mapToInt(offset -> offset.metadata().length())
                    .max()
                    .orElse(0);
            dueNs += longest / LENGTH_PER_INTERVAL * INTERVAL_NS;
            start(consumer, offsets);
        }
        return inFlight == null ? Deadlines.FOREVER_NS : INTERVAL_NS;
    }

    /** Returns whether a commit of this assignment is known to be stored for the partition. */
    boolean hasStored(TopicPartition name) {
        return stored.containsKey(name);
    }

    private void start(Consumer consumer, Map<TopicPartition, OffsetAndMetadata> offsets) {
        offsets.entrySet().removeIf(offset -> offset.getValue().equals(stored.get(offset.getKey())));
        inFlight = offsets.isEmpty() ? null : consumer.commitAsync(offsets);
    }

    private void finish(long nowNs) {
        try {
            if (inFlight != null && inFlight.isDone()) {
                stored.putAll(inFlight.join());
                report.onCommitted(null, nowNs);
            }
        } catch (CompletionException e) {
            // A commit that has timed out may still be stored. If it has moved the offset from 20 to 30, and a loss
            // takes the listener back to 20, that offset must not be left out as unchanged.
            stored.clear();
            report.onCommitted(Objects.requireNonNullElse(e.getCause(), e), nowNs);
        }
    }

    /** Commits before the partitions are revoked. Unlike {@link Consumer#commit()}, it ignores the turns' wakeups. */
    void commitLast(Consumer consumer, Backlogs backlogs, NanoClock clock, long timeoutNs) {
        stored.clear();
        start(consumer, backlogs.committable(true));
        try {
            if (inFlight != null) {
                inFlight.get(timeoutNs, TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            report.onLastCommitFailed(Objects.requireNonNullElse(e.getCause(), e), clock.nanoTime());
        }
    }

    /** Forgets the last assignment. */
    void reset(long nowNs) {
        stored.clear();
        inFlight = null;
        report.onCommitted(null, nowNs);
    }
}
