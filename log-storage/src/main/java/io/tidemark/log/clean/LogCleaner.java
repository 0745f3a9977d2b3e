package io.tidemark.log.clean;

import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.checkpoint.CleanerCheckpoint;
import io.tidemark.log.io.FileInUseException;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Denials;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.read.LogReader;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.write.GuardedWrites;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Starts the compaction passes of one log. Maintenance thread only, unless stated otherwise. */
public final class LogCleaner {
    private static final long RETRY_MS = 30_000;
    private static final long MEMORY_RETRY_MS = 1_000;
    /** A pass that found no space is repeated early if so much more is free. */
    private static final long MORE_ROOM_BYTES = 16 << 10;
    /** The least pause before that, in multiples of the time since the pass began. */
    private static final int PAUSE_FACTOR = 4;

    private final LogOwners owners;
    private final GuardedWrites writes;
    private final TransactionMarkers transactions;
    private final LogReader reader;
    private final CompactionPass.Services services;
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final CleanerProgress progress;
    private final LogRetention retention;
    private final SkippedSegments skipped;
    private final RoomShortage shortage = new RoomShortage();
    /** The base offset of the active segment when the log was opened. */
    private final long inheritedEnd;

    private long retryAtMs = Long.MIN_VALUE;
    private long shortageEndsMs = Long.MIN_VALUE;
    /** The store's size limit or disk asks for compaction up to this offset, regardless of the dirty ratio. */
    private long wantedBelow;
    /** The log end at the last such request. Later tombstones may make room for a pass that has failed. */
    private long requestedEnd;

    /** A full archive asks for compaction up to its end, even if that is within a segment. */
    private long archivedBelow;

    private boolean wantsSplit;
    /** The cleaned offset when a split was last requested. */
    private long splitAtOffset = -1;

    private long beganMs;
    /** The stable offset when the last pass began. A segment that was sealed later may make room. */
    private long beganBelow;

    private @Nullable Starved starved;
    private @Nullable OpenTransaction openTransaction;
    /** Guarded by the flush lock. */
    private boolean hasCheckpoint;

    /** Where a pass stopped. It holds until the log is truncated or a marker arrives. */
    private record OpenTransaction(long offset, long truncations, long markersAppended) {}

    /** The state in which a pass failed for lack of space. */
    private record Starved(String problem, long roomBytes, long startOffset, long earliestMs) {}

    public LogCleaner(
            LogOwners owners,
            LogReader reader,
            GuardedWrites writes,
            LogRetention retention,
            ClosedSegments closedSegments,
            SegmentSwap swap) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();
        progress = owners.progress();
        this.owners = owners;
        this.reader = reader;
        this.writes = writes;
        transactions = reader.transactions();

        this.retention = retention;
        skipped = new SkippedSegments(owners, closedSegments);
        inheritedEnd = segments.view().active().baseOffset();
        services = new CompactionPass.Services(retention, skipped, swap, shortage);
    }

    /** Whether segments that were closed before the log was opened have yet to be compacted. */
    public boolean hasInheritedBacklog() {
        return reachedOffset() < inheritedEnd;
    }

    /** Whether background compaction applies to the log now. */
    public boolean isEnabled(long nowMs) {
        return settings.config().cleanupPolicy().compacts() && nowMs >= retryAtMs;
    }

    /**
     * Requests compaction of all eligible records, and returns whether there are any. Rolls the active segment if
     * it is among them, or larger than {@code activeBytesMax}.
     */
    public boolean force(LogFacts facts, long activeBytesMax, long nowMs) {
        if (!isEnabled(nowMs)) {
            return false;
        }
        final int active = facts.segmentCount() - 1;
        final int count = compactableSegments(facts, nowMs);
        requestedEnd = facts.endOffset();
        wantedBelow = count > active ? facts.endOffset() : facts.baseOffset(count);
        if (facts.sizeBytes(active) > (count > active ? 0 : activeBytesMax)) {
            roll();
        }
        return isForced(nowMs);
    }

    /** Requests compaction of the archived records, which a full archive can then drop too. */
    public void forceArchived() {
        archivedBelow = retention.limit();
        if (archivedBelow > Math.max(reachedOffset(), segments.view().active().baseOffset())) {
            roll();
        }
    }

    private void roll() {
        try {
            writes.roll();
        } catch (final StorageException e) {
            // The log has failed, which its next use reports.
        }
    }

    /** Whether the compaction that {@link #force} asked for is incomplete and can continue. */
    public boolean isForced(long nowMs) {
        return isEnabled(nowMs)
                && status.isUsable()
                && !isAtOpenTransaction()
                && reachedOffset() < Math.min(wantedBelow, segments.view().endOffset());
    }

    /** Requests a pass that splits oversized segments, once for each state of the log. Returns whether it did. */
    public boolean requestSplit() {
        final LogView view = segments.view();
        final int segmentBytes = settings.segmentBytes(context.reserve(), view.sizeBytes());
        for (int i = 0; i < view.segmentCount() - 1 && splitAtOffset != reachedOffset(); i++) {
            if (CompactionPass.isOversized(view.segment(i), context, segmentBytes)) {
                splitAtOffset = reachedOffset();
                wantsSplit = true;
            }
        }
        return wantsSplit;
    }

    /** Returns why the last pass failed, if it found no space. */
    public @Nullable String shortage() {
        return starved == null ? null : starved.problem;
    }

    /** Ends the delay after a pass that found no space, if another could get further. */
    public void retryIfChanged(long roomBytes, long nowMs) {
        final Starved before = starved;
        if (before == null || nowMs < before.earliestMs) {
            return;
        }
        final LogView view = segments.view();
        final boolean hasNewRecords = view.endOffset() != requestedEnd || stableOffset(view) != beganBelow;
        if (roomBytes - before.roomBytes >= MORE_ROOM_BYTES
                || view.startOffset() != before.startOffset
                || (hasNewRecords && context.reserve().isLow())) {
            requestedEnd = view.endOffset();
            retryAtMs = Math.min(retryAtMs, nowMs);
        }
        if (nowMs >= retryAtMs) {
            starved = null;
        }
    }

    /** Returns the size of the segments that a forced compaction would compact for the first time. */
    public long compactableBytes(LogFacts facts, int firstSegment, long nowMs) {
        long bytes = 0;
        for (int i = isEnabled(nowMs) ? compactableSegments(facts, nowMs) - 1 : -1; i >= firstSegment; i--) {
            bytes += isDirty(facts, i) ? facts.sizeBytes(i) : 0;
        }
        return bytes;
    }

    /** Counts the oldest segments, including the active one, that no lag or transaction keeps from compaction. */
    private int compactableSegments(LogFacts facts, long nowMs) {
        final long lagMs = settings.config().compactionLagMin().toMillis();
        final boolean isStopped = isAtOpenTransaction();
        int count = 0;
        while (count < facts.segmentCount()
                && (!isDirty(facts, count) || (!isStopped && nowMs - facts.storedAtMs(count) >= lagMs))) {
            count++;
        }
        return count;
    }

    /** The cleaned offset, or a higher one if corrupt segments were skipped. */
    private long reachedOffset() {
        return Math.max(progress.cleanedOffset(), skipped.reachedOffset());
    }

    private boolean isDirty(LogFacts facts, int segment) {
        return (segment + 1 < facts.segmentCount() ? facts.baseOffset(segment + 1) : facts.endOffset())
                > reachedOffset();
    }

    private boolean isAtOpenTransaction() {
        final OpenTransaction open = openTransaction;
        return open != null
                && open.offset == reachedOffset()
                && open.truncations == segments.truncations()
                && open.markersAppended == transactions.markersAppended();
    }

    private void stopAt(OpenTransaction open) {
        if (openTransaction == null || openTransaction.offset != open.offset) {
            Warnings.ofLog("compaction stops at an open Kafka transaction: log=" + context.partition() + ", offset="
                    + open.offset + "; the log keeps growing: end the transaction in Kafka and copy the"
                    + " log again, or delete the records up to the transaction's last");
        }
        openTransaction = open;
    }

    /**
     * Returns the pass that is due, or null.
     *
     * @param forcedBelow the dirty ratio is ignored until this offset is cleaned
     * @param mayBegin is asked once a pass is due
     */
    public @Nullable CompactionPass begin(long memoryBytes, long forcedBelow, BooleanSupplier mayBegin)
            throws IOException {
        synchronized (status.flushLock()) {
            if (!status.isUsable() || !settings.config().cleanupPolicy().compacts() || isAtOpenTransaction()) {
                return null;
            }
            createCheckpoint();
            skipped.refresh();
            final long tombstoneLimit = progress.tombstoneLimit();
            storeTombstoneLimit(tombstoneLimit);
            final long nowMs = context.storeClock().nowMs();
            final LogView view = segments.view();
            final long truncations = segments.truncations();
            final long continuesAt = shortage.nextOffset(truncations);
            final CompactionPolicy.Plan plan = plan(
                    new CompactionPolicy.Limits(stableOffset(view), Math.min(tombstoneLimit, skipped.first())),
                    continuesAt > 0 || reachedOffset() < Math.max(forcedBelow, Math.max(wantedBelow, archivedBelow)),
                    continuesAt,
                    nowMs);
            if (plan != null && !mayBegin.getAsBoolean()) {
                return null;
            }
            shortage.begin(plan == null ? 0 : continuesAt, truncations);
            wantsSplit = false;
            if (plan == null) {
                return null;
            }
            beganBelow = stableOffset(view);
            beganMs = continuesAt > 0 ? beganMs : nowMs;
            final RecordFilter filter = new RecordFilter(
                    plan,
                    view.startOffset(),
                    new KeyMap(memoryBytes, context.storeClock().nanoClock().nanoTime()),
                    batch -> transactions.outcome(reader::scan, view.generation(), batch));
            final long markers = transactions.markersAppended();
            return new CompactionPass(
                    owners, services, filter, offset -> stopAt(new OpenTransaction(offset, truncations, markers)));
        }
    }

    private CompactionPolicy.@Nullable Plan plan(
            CompactionPolicy.Limits limits, boolean isForced, long continuesAt, long nowMs) {
        final long stable = limits.segmentsBelow();
        final CompactionPolicy.Plan due = CompactionPolicy.plan(
                retention.facts(nowMs),
                settings.config(),
                skipped.progress(),
                new CompactionPolicy.Limits(segmentsBelow(stable), limits.tombstonesBelow()),
                isForced,
                nowMs);
        if (due == null) {
            final long cleaned = Math.max(reachedOffset(), segments.view().startOffset());
            return wantsSplit && cleaned <= stable ? new CompactionPolicy.Plan(cleaned, cleaned, 0) : null;
        }
        final long endOffset = Math.min(due.endOffset(), stable);
        final long dirtyFrom = Math.max(due.dirtyFrom(), Math.min(continuesAt, endOffset));
        return new CompactionPolicy.Plan(dirtyFrom, endOffset, due.tombstonesBelow());
    }

    /** Includes the segment in which a full archive ends. Its later records are copied as they are. */
    private long segmentsBelow(long stableOffset) {
        final LogView view = segments.view();
        final int last = view.floor(stableOffset);
        return reachedOffset() < Math.min(archivedBelow, stableOffset)
                        && view.segment(last).baseOffset() < stableOffset
                        && last < finalSegments(view)
                ? view.segment(last + 1).baseOffset()
                : stableOffset;
    }

    /** Precedes the removal of tombstones, so that a restarted leader still detects a replica that missed them. */
    private void storeTombstoneLimit(long limit) throws IOException {
        final CleanerCheckpoint checkpoint = progress.checkpoint();
        final long reached = Math.min(limit, checkpoint.cleanedOffset());
        if (limit != Long.MAX_VALUE && reached > checkpoint.tombstoneLimit()) {
            progress.store(checkpoint.withTombstoneLimit(reached));
        }
    }

    /** A record may supersede another only once it is committed and flushed, and its file is final. */
    private long stableOffset(LogView view) {
        return Math.min(
                view.segment(finalSegments(view)).baseOffset(),
                Math.min(flushPoint.flushedOffset(), retention.limit()));
    }

    private int finalSegments(LogView view) {
        int count = 0;
        while (count < view.segmentCount() - 1
                && view.segment(count).isSealed()
                && !context.cleanup().isPending(view.segment(count).path())) {
            count++;
        }
        return count;
    }

    /**
     * The file also tells offline tools to expect gaps, which a follower has before its first pass. Any thread, under
     * the flush lock.
     */
    public void createCheckpoint() throws IOException {
        if (!hasCheckpoint && settings.config().cleanupPolicy().compacts()) {
            try {
                if (progress.checkpoint().cleanedOffset() == 0) {
                    progress.store(progress.checkpoint());
                }
                hasCheckpoint = true;
            } catch (final NoSpaceException | NoDescriptorException e) {
                // Retried by the next call.
            }
        }
    }

    /** Stores the removal that a follower has learned of, which its leader may soon be unable to repeat. Any thread. */
    public int storeInheritedRemoval(boolean isClosing) throws IOException {
        if (progress.removedBelow() == progress.checkpoint().removedBelow()) {
            return 0;
        }
        synchronized (status.flushLock()) {
            if (status.isFailed() || (status.isClosed() && !isClosing)) {
                return 0;
            }
            try {
                progress.storeRemovedBelow(progress.removedBelow());
                return 1;
            } catch (final NoSpaceException | NoDescriptorException e) {
                // Retried by the next call.
                return 0;
            }
        }
    }

    /** Compacts the sealed segments below an offset, as far as the limits allow. */
    public void compactTo(long endOffset, long memoryBytes) {
        try {
            do {
                final CompactionPass pass = begin(memoryBytes, endOffset, () -> true);
                if (pass == null) {
                    break;
                }
                runToEnd(pass);
            } while (reachedOffset() < endOffset);
        } catch (final FileInUseException e) {
            throw context.noDescriptor("log was not compacted", e);
        } catch (final NoSpaceException | NoDescriptorException e) {
            throw new DiskFullException(problem(e) + "; free some space or file descriptors and try again", e);
        } catch (final IOException | InternalError e) {
            throw new StorageException(problem(e) + "; " + Denials.adviceFor(e), e);
        }
        status.requireWritable();
    }

    private static void runToEnd(CompactionPass pass) throws IOException {
        try {
            boolean isRunning = true;
            while (isRunning) {
                isRunning = pass.step();
            }
        } finally {
            pass.release(true);
        }
    }

    /** Reports the failure of a background pass and delays the next. */
    public void retryLater(Throwable cause, long nowMs) {
        if (Runner.isOutOfMemory(cause) && (nowMs >= shortageEndsMs || !Headroom.hasHeap())) {
            // Only a repeated failure in a heap that has room shows that the pass itself is too large.
            shortageEndsMs = nowMs + 2 * RETRY_MS;
            retryAtMs = nowMs + MEMORY_RETRY_MS;
            return;
        }
        retryAtMs = nowMs + RETRY_MS;
        if (cause instanceof NoSpaceException) {
            // A new request includes the tombstones that were appended meanwhile.
            wantedBelow = 0;
            starved = new Starved(
                    "compaction failed: log=" + context.partition() + ": " + cause.getMessage(),
                    context.reserve().roomForCopy(),
                    segments.view().startOffset(),
                    nowMs + Math.max(MEMORY_RETRY_MS, PAUSE_FACTOR * (nowMs - beganMs)));
        }
        // Initializing a logger opens files.
        if (status.isUsable() && !NoDescriptorException.explains(cause)) {
            Warnings.ofLog(problem(cause) + "; the log keeps growing until a retry succeeds");
        }
    }

    private String problem(Throwable cause) {
        return "compaction failed: log=" + context.partition() + ", directory="
                + context.files().directory() + ", cause=" + cause;
    }
}
