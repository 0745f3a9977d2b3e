package io.tidemark.log.clean;

import io.tidemark.log.Eviction;
import io.tidemark.log.checkpoint.EvictionFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStartChange;
import io.tidemark.log.state.LogStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tells a replica's log start from its partition's start. The two differ after the store's size limit has evicted
 * records, and only the latter may be passed to other replicas. Each eviction is stored before it deletes anything. A
 * log start above the stored range therefore comes from retention or a client, and ends the eviction.
 *
 * <p>Thread-safe. Changes take the flush lock.
 */
public final class LogEviction {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private volatile @Nullable Eviction stored;

    /** The log start at the open, if a size limit may have caused it. Releases up to 0.5 store no eviction. */
    private volatile long unexplainedStart;

    private volatile long leaderStart = -1;

    LogEviction(LogOwners owners) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
    }

    public void load() throws IOException {
        stored = EvictionFile.read(context.files(), segments.startOffset());
        unexplainedStart = context.callbacks().sizeLimit().isSet() && current() == null ? segments.startOffset() : 0;
    }

    public void onLeaderStart(long offset) {
        if (unexplainedStart > 0) {
            leaderStart = offset;
            status.changed().set();
        }
    }

    /** Counts the records as evicted that the log lacked when it was opened, and that its first leader has. */
    public void maintain() throws IOException {
        if (unexplainedStart == 0 || leaderStart < 0) {
            return;
        }
        synchronized (status.flushLock()) {
            if (status.isUsable() && leaderStart < unexplainedStart && partitionStart() == unexplainedStart) {
                try {
                    store(evictionOf(leaderStart, segments.startOffset()));
                } catch (final NoSpaceException e) {
                    return;
                }
            }
            unexplainedStart = 0;
        }
    }

    public long partitionStart() {
        // In this order, because an eviction is stored before it raises the log start.
        final long start = segments.startOffset();
        final Eviction known = stored;
        return known == null || start > known.toOffset() ? start : Math.min(start, known.fromOffset());
    }

    /** Returns null if the log starts where the partition does. */
    public @Nullable Eviction current() {
        final long start = segments.startOffset();
        return partitionStart() < start ? stored : null;
    }

    /**
     * Call before the size limit raises the log start.
     *
     * @param retainedFrom the log start that retention alone would give
     */
    public void evict(long retainedFrom, LogStartChange change) throws IOException {
        synchronized (status.flushLock()) {
            final long to = change.startOffset();
            final Eviction known = stored;
            if (status.isUsable() && change.isCurrent() && (known == null || to > known.toOffset())) {
                final long from = retainedFrom > segments.startOffset() ? retainedFrom : partitionStart();
                store(evictionOf(from, to));
            }
        }
    }

    /** Call before the log starts again at its leader's log start, because it then lacks what the leader lacks. */
    public void inherit(Eviction ofLeader) throws IOException {
        synchronized (status.flushLock()) {
            status.requireWritable();
            if (stored != null || ofLeader.fromOffset() < ofLeader.toOffset()) {
                store(ofLeader);
            }
        }
    }

    /** Raises the partition's start within the evicted range. Requires the flush lock. */
    void deleteBelow(long offset) throws IOException {
        final Eviction known = stored;
        if (known != null && offset > partitionStart() && offset <= known.toOffset()) {
            store(new Eviction(offset, known.toOffset(), known.lastEpoch(), known.limitBytes()));
        }
    }

    private Eviction evictionOf(long from, long to) {
        return new Eviction(
                from,
                to,
                segments.epochs().epochBefore(to),
                context.callbacks().sizeLimit().bytesMax());
    }

    private void store(Eviction next) throws IOException {
        EvictionFile.write(context.files(), next);
        stored = next;
    }
}
