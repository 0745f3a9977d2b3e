package io.tidemark.log.clean;

import io.tidemark.log.checkpoint.EvictionFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.retention.Eviction;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStartChange;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells a replica's log start from its partition's start (R36). The two differ after the store's size limit or a
 * retention that the other replicas do not share has evicted records, and only the latter may be passed to them.
 *
 * <p>A log start is the partition's only if the store's checkpoint has it, and no stored eviction covers it. So an
 * eviction is stored before the checkpoint is raised. On a full disk neither is written, and the records still go.
 *
 * <p>Thread-safe. Changes take the flush lock.
 */
public final class LogEviction {
    private static final long RETRY_MS = 1_000;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogSettings settings;
    private volatile Supplier<RetentionRules> keptByOthers = () -> RetentionRules.KEEP_ALL;
    private volatile @Nullable Eviction known;

    /** When to try again to store the known eviction, if its file is out of date. */
    private volatile long storeAtMs = Long.MAX_VALUE;

    /** The log start at the open, if an earlier release may have evicted up to it without storing that. */
    private volatile long unexplainedStart;

    private volatile long leaderStart = -1;

    LogEviction(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        settings = owners.settings();
    }

    /** Reads the stored eviction. Segments that went without a checkpoint count as evicted too. */
    public void load(long checkpointedStart) throws IOException {
        final long start = segments.startOffset();
        final Eviction stored = EvictionFile.read(context.files(), start);
        known = stored;
        if (checkpointedStart < start && (stored == null || stored.toOffset() < start)) {
            storeLater(evictionOf(partitionStartAt(checkpointedStart), start, limitBytes()));
        }
        unexplainedStart = current() == null ? start : 0;
    }

    public void compareWith(Supplier<RetentionRules> others) {
        keptByOthers = others;
    }

    /** Returns the longest retention that another replica may have. */
    public RetentionRules keptByOthers() {
        return keptByOthers.get();
    }

    public void onLeaderStart(long offset) {
        if (unexplainedStart > 0) {
            leaderStart = offset;
            status.changed().set();
        }
    }

    /** Counts the records as evicted that the log lacked when it was opened, and that its first leader has. */
    public void maintain(long nowMs) throws IOException {
        if (unexplainedStart > 0 && leaderStart >= 0) {
            synchronized (status.flushLock()) {
                if (leaderStart < unexplainedStart && partitionStart() == unexplainedStart) {
                    storeLater(evictionOf(leaderStart, segments.startOffset(), limitBytes()));
                }
                unexplainedStart = 0;
            }
        }
        if (nowMs >= storeAtMs) {
            synchronized (status.flushLock()) {
                storeAtMs = nowMs + RETRY_MS;
                tryStore();
            }
        }
    }

    public long partitionStart() {
        // The log start is read first, because an eviction is known before it raises that.
        return partitionStartAt(segments.startOffset());
    }

    private long partitionStartAt(long logStart) {
        final Eviction last = known;
        return last == null || logStart > last.toOffset() ? logStart : Math.min(logStart, last.fromOffset());
    }

    /** Returns null if the log starts where the partition does. */
    public @Nullable Eviction current() {
        final long start = segments.startOffset();
        return partitionStartAt(start) < start ? known : null;
    }

    /**
     * Call before the log start passes records that another replica may keep.
     *
     * @param sharedStart the offset below which every replica deletes
     * @param isForSizeLimit whether the log's own retention would keep some of these records
     * @return false if the eviction is not stored; the caller must then leave the checkpoint as it is
     */
    public boolean evict(long sharedStart, LogStartChange change, boolean isForSizeLimit) throws IOException {
        synchronized (status.flushLock()) {
            if (!change.isCurrent() || change.startOffset() <= segments.startOffset()) {
                return true;
            }
            final long from = sharedStart > segments.startOffset() ? sharedStart : partitionStart();
            storeLater(evictionOf(from, change.startOffset(), isForSizeLimit ? limitBytes() : Long.MAX_VALUE));
            return tryStore();
        }
    }

    /** Call before the log starts again at its leader's log start, because it then lacks what the leader lacks. */
    public void inherit(Eviction ofLeader) throws IOException {
        synchronized (status.flushLock()) {
            status.requireWritable();
            // An empty one is stored too, because the checkpoint does not get the new start.
            store(new Eviction(
                    ofLeader.fromOffset(),
                    ofLeader.toOffset(),
                    ofLeader.lastEpoch(),
                    ofLeader.limitBytes(),
                    ownRetention()));
        }
    }

    /** Raises the partition's start within the evicted range. Requires the flush lock. */
    void deleteBelow(long offset) throws IOException {
        final Eviction last = known;
        if (last != null && offset > partitionStart() && offset <= last.toOffset()) {
            store(new Eviction(offset, last.toOffset(), last.lastEpoch(), last.limitBytes(), last.retention()));
        }
    }

    private Eviction evictionOf(long from, long to, long limitBytes) {
        return new Eviction(from, to, segments.epochs().epochBefore(to), limitBytes, ownRetention());
    }

    private long limitBytes() {
        return context.callbacks().sizeLimit().bytesMax();
    }

    /** Leaves out a limit that the topic sets, or that no other replica exceeds. */
    private RetentionRules ownRetention() {
        final RetentionRules own = settings.retentionRules();
        final RetentionRules others = keptByOthers();
        return new RetentionRules(
                own.ageMaxMs() < others.ageMaxMs() ? own.ageMaxMs() : Long.MAX_VALUE,
                own.bytesMax() < others.bytesMax() ? own.bytesMax() : Long.MAX_VALUE);
    }

    private void storeLater(Eviction next) {
        known = next;
        storeAtMs = Long.MIN_VALUE;
    }

    private boolean tryStore() throws IOException {
        try {
            if (status.isUsable()) {
                store(Objects.requireNonNull(known));
            }
            return storeAtMs == Long.MAX_VALUE;
        } catch (final NoSpaceException e) {
            return false;
        }
    }

    private void store(Eviction next) throws IOException {
        EvictionFile.write(context.files(), next);
        known = next;
        storeAtMs = Long.MAX_VALUE;
    }
}
