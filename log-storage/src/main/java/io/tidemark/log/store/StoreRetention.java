package io.tidemark.log.store;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.clean.LogEviction;
import io.tidemark.log.clean.LogFacts;
import io.tidemark.log.clean.RetentionDecision;
import io.tidemark.log.clean.RetentionPolicy;
import io.tidemark.log.clean.SizeLimitPolicy;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStartChange;
import io.tidemark.log.state.SizeLimit;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.thread.Runner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.agrona.collections.LongArrayList;

/**
 * Applies retention to all logs: decides, checkpoints the new log starts in one write, then deletes. On a full disk it
 * deletes first. A check runs in the first cycle, and then at the configured interval. It runs earlier if a log has
 * outgrown {@code retentionBytes}, or if the store has grown by a part of its size limit. A broker also checks when a
 * replica may delete for the first time, and after a roll. Other logs must not, because a job that returns after a
 * pause still has to read them. It applies {@code ReplicaLog.scheduleDeleteBefore} in the same way. Maintenance thread
 * only.
 */
public final class StoreRetention {
    private static final long RECOUNT_INTERVAL_MS = 1_000;
    private static final long WARNING_INTERVAL_MS = 600_000;
    /** The minimum time before an early check. A check visits every log, so large stores wait longer. */
    private static final long PAUSE_MS = 100;

    private static final int LOGS_PER_PAUSE_MS = 10;
    /** A store with a size limit is checked whenever it has grown by this part of it. */
    private static final int GROWTH_PART = 16;
    /** The number of logs whose last open is remembered. */
    private static final int OPENS_MAX = 20_000;

    private record Grace(long earlierRunMs, long startMs) {}

    private final OffsetCheckpoints offsets;
    private final SizeLimit sizeLimit;
    private final CompactionRound round = new CompactionRound();
    private final PinnedLogs pinned = new PinnedLogs();
    private final long intervalMs;
    private final long bytesMax;
    private final long previousRunMs;
    private long lastMs;
    private long scheduledAtMs = Long.MIN_VALUE;
    private long grownBytes;
    private boolean isOutgrown;
    private boolean isUnchecked;
    private boolean isRejecting;
    /** Whether the last check ran out of memory. */
    private boolean isUnfinished;

    private long recountAtMs = Long.MIN_VALUE;
    private long nextWarningMs = Long.MIN_VALUE;
    /** Reused between checks to avoid allocation. */
    private final List<OpenLog> logs = new ArrayList<>();

    private final List<OpenLog> opened = new ArrayList<>();
    private final Map<TopicPartition, Grace> graces = new LinkedHashMap<>();
    private final LongArrayList truncations = new LongArrayList();
    private final Map<OpenLog, LogStartChange> due = new LinkedHashMap<>();
    private final List<LogFacts> facts = new ArrayList<>();
    private final List<RetentionDecision> decisions = new ArrayList<>();
    private final List<RetentionDecision> checkedDecisions = new ArrayList<>();

    public StoreRetention(OffsetCheckpoints offsets, LogStoreConfig config, SizeLimit sizeLimit, StoreClock clock) {
        this.sizeLimit = sizeLimit;
        this.offsets = offsets;
        this.intervalMs = config.retentionInterval().toMillis();
        this.bytesMax = config.bytesMax();
        this.previousRunMs = clock.previousRunMs();
        this.lastMs = clock.nowMs() - intervalMs;
    }

    public int run(List<OpenLog> open, List<OpenLog> changed, long nowMs) throws IOException {
        final int work = deleteScheduled(changed, nowMs);
        final boolean isCompacted = round.pollEnd(nowMs);
        isRejecting = pollRejection(nowMs);
        observeSizes(changed);
        final long pauseMs = isUnchecked || isOutgrown || pinned.needsCheck(open, grownBytes)
                ? Math.max(isUnchecked ? 0 : PAUSE_MS, open.size() / LOGS_PER_PAUSE_MS)
                : intervalMs;
        if (!isUnfinished && !isRejecting && !isCompacted && nowMs - lastMs < Math.min(pauseMs, intervalMs)) {
            return work + checkOpened(changed, nowMs);
        }
        lastMs = nowMs;
        grownBytes = 0;
        isOutgrown = false;
        isUnchecked = false;
        isUnfinished = false;
        try {
            decide(open, nowMs);
            final boolean isLimited = bytesMax != LogConfig.UNLIMITED;
            final List<RetentionDecision> wanted = isLimited ? capped(isCompacted, nowMs) : decisions;
            final List<RetentionDecision> allowed = checked(wanted);
            pinned.report(logs, facts, wanted, allowed, isLimited ? bytesMax : Long.MAX_VALUE, nowMs);
            final int acted = act(allowed, nowMs);
            // A roll lets the next check delete. A deletion hides the growth that follows it.
            isOutgrown = acted > 0 && (isLimited || isReplica(logs.get(0)));
            return work + acted;
        } catch (final RuntimeException | Error e) {
            isUnfinished = Runner.isOutOfMemory(e);
            throw e;
        } finally {
            endCheck();
        }
    }

    /**
     * Checks only the standalone logs that have been opened since the last check, because a brief run would end before
     * the next one. They roll now, and lose only what had expired in the previous run. A log with local retention is
     * checked once more when its archive has confirmed those records.
     */
    private int checkOpened(List<OpenLog> changed, long nowMs) throws IOException {
        try {
            for (int i = 0; i < changed.size(); i++) {
                final OpenLog log = changed.get(i);
                if (log.owners().context().isStandalone() && log.retention().isUnchecked()) {
                    beginGrace(log, nowMs);
                    opened.add(log);
                } else if (log.retention().pollArchiveCheck()) {
                    opened.add(log);
                }
            }
            decide(opened, nowMs);
            return act(checked(decisions), nowMs);
        } finally {
            endCheck();
        }
    }

    /** An earlier open in this store's run counts as a run too, once its own grace has ended. */
    private void beginGrace(OpenLog log, long nowMs) {
        Grace grace = graces.remove(log.partition());
        if (grace == null || nowMs - grace.startMs >= intervalMs) {
            grace = new Grace(grace == null ? previousRunMs : grace.startMs, nowMs);
        }
        log.retention().beginGrace(grace.earlierRunMs, nowMs + intervalMs);
        graces.put(log.partition(), grace);
        if (graces.size() > OPENS_MAX) {
            graces.remove(graces.keySet().iterator().next());
        }
    }

    private void endCheck() {
        opened.clear();
        logs.clear();
        truncations.clear();
        facts.clear();
        decisions.clear();
        due.clear();
    }

    private static boolean isReplica(OpenLog log) {
        return log.owners().context().replicaLimits() != null;
    }

    private void observeSizes(List<OpenLog> changed) {
        for (int i = 0; i < changed.size(); i++) {
            final OpenLog log = changed.get(i);
            grownBytes += log.retention().pollGrowth();
            isOutgrown |= log.retention().isOversized();
            isUnchecked |= isReplica(log) && log.retention().isUnchecked();
        }
        isOutgrown |= grownBytes > bytesMax / GROWTH_PART;
    }

    /** Returns whether the size limit has rejected an append, which a compaction may be able to make room for. */
    private boolean pollRejection(long nowMs) {
        if (nowMs < recountAtMs) {
            return false;
        }
        recountAtMs = nowMs + RECOUNT_INTERVAL_MS;
        sizeLimit.invalidate();
        return sizeLimit.pollRejection();
    }

    /** Applies the size limit. It compacts first, and deletes nothing for bytes that compaction has yet to examine. */
    private List<RetentionDecision> capped(boolean isCompacted, long nowMs) {
        final boolean isFull = SizeLimitPolicy.remainingBytes(facts, decisions) > bytesMax || isRejecting;
        if (isFull && !isCompacted && round.begin(logs, facts, bytesMax, nowMs)) {
            return decisions;
        }
        long compactable = 0;
        for (int i = 0; i < logs.size(); i++) {
            compactable += logs.get(i)
                    .cleaner()
                    .compactableBytes(facts.get(i), decisions.get(i).dropped(), nowMs);
        }
        final long allowed = bytesMax + Math.min(compactable, Long.MAX_VALUE - bytesMax);
        final List<RetentionDecision> capped = SizeLimitPolicy.capped(facts, decisions, allowed);
        announce(capped, allowed, nowMs);
        return capped;
    }

    private void announce(List<RetentionDecision> capped, long allowedBytes, long nowMs) {
        final StringJoiner deleted = new StringJoiner(", ");
        long keptBytes = 0;
        for (int i = 0; i < logs.size(); i++) {
            final LogConfig config = logs.get(i).config();
            final long start = facts.get(i)
                    .startOffsetWithout(
                            Math.min(capped.get(i).dropped(), facts.get(i).firstPinnedSegment()));
            if (start > newStart(i, decisions) && !LogSettings.isTiered(config)) {
                deleted.add(logs.get(i).partition() + "[" + newStart(i, decisions) + ", " + start + ")");
            }
            keptBytes += config.cleanupPolicy().deletes() && !LogSettings.isTiered(config)
                    ? 0
                    : logs.get(i).sizeBytes();
        }
        if (deleted.length() > 0) {
            Warnings.ofStore("the size limit deletes records that their retention would keep: data.bytes.max="
                    + bytesMax + ", offsets=" + deleted
                    + "; raise the limit, or set cleanup.policy=none to reject writes instead");
        }
        if ((keptBytes > allowedBytes || isRejecting) && nowMs >= nextWarningMs) {
            nextWarningMs = nowMs + WARNING_INTERVAL_MS;
            Warnings.ofStore("records that may not be deleted fill the size limit, so logs with cleanup.policy=none"
                    + " reject writes: data.bytes.max=" + bytesMax + ", undeletableBytes=" + keptBytes
                    + "; delete records or raise the limit; a log with an archive has room again after its upload");
        }
    }

    private void decide(List<OpenLog> open, long nowMs) {
        for (int i = 0; i < open.size(); i++) {
            final OpenLog log = open.get(i);
            if (log.isFailed()) {
                // It is not counted either: no other log loses records for one that is broken.
                continue;
            }

            logs.add(log);
            log.retention().beginCheck();
            truncations.addLong(log.retention().truncations());
            final LogFacts found = PinnedLogs.marked(log, log.retention().facts(nowMs));
            RetentionDecision decision = RetentionPolicy.decide(found, log.retentionRules(), nowMs);
            if (log.retention().isInGrace(nowMs)) {
                final RetentionDecision earlier = RetentionPolicy.decide(
                        found, log.retentionRules(), log.retention().earlierRunMs());
                decision = new RetentionDecision(earlier.dropped(), decision.rollsActive());
            }
            facts.add(found);
            decisions.add(decision);
        }
    }

    /** Keeps pinned segments, and those of a log with an archive until their objects have been checked. */
    private List<RetentionDecision> checked(List<RetentionDecision> wanted) {
        final List<RetentionDecision> allowed = checkedDecisions;
        allowed.clear();
        for (int i = 0; i < wanted.size(); i++) {
            allowed.add(wanted.get(i));
        }
        for (int i = 0; i < logs.size(); i++) {
            int dropped = Math.min(wanted.get(i).dropped(), facts.get(i).firstPinnedSegment());
            final long limit = dropped == 0
                    ? Long.MAX_VALUE
                    : logs.get(i).owners().segments().remote().deletableBelow(newStart(i, wanted));
            while (dropped > 0
                    && facts.get(i).baseOffset(dropped)
                            > Math.max(limit, facts.get(i).startOffset())) {
                dropped--;
            }
            if (dropped < wanted.get(i).dropped()) {
                allowed.set(i, new RetentionDecision(dropped, wanted.get(i).rollsActive()));
            }
        }
        return allowed;
    }

    private int act(List<RetentionDecision> capped, long nowMs) throws IOException {
        int work = 0;
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            work += log.tryRoll(capped.get(i).rollsActive(), nowMs);
            if (capped.get(i).dropped() > 0) {
                prepareDeletion(i, newStart(i, capped), nowMs);
            }
        }
        if (due.isEmpty()) {
            return work;
        }
        try {
            offsets.raiseLogStarts(due.values());
        } catch (final NoSpaceException e) {
            // Delete first to free space. The first remaining segment then implies the log start.
            offsets.raiseLogStartsLater(due.values());
        }
        return work + deleteDue();
    }

    /** A replica deletes what another one may keep only as an eviction. */
    private void prepareDeletion(int number, long startOffset, long nowMs) {
        final OpenLog log = logs.get(number);
        final LogStartChange change = log.owners().segments().startChange(startOffset, truncations.getLong(number));
        final LogEviction eviction = log.retention().eviction();
        final long retainedFrom = newStart(number, decisions);
        final RetentionDecision ofOthers = RetentionPolicy.decide(facts.get(number), eviction.keptByOthers(), nowMs);
        final long sharedStart = Math.min(retainedFrom, facts.get(number).startOffsetWithout(ofOthers.dropped()));
        try {
            if (startOffset <= sharedStart
                    || !isReplica(log)
                    || eviction.evict(sharedStart, change, startOffset > retainedFrom)) {
                due.put(log, change);
            } else {
                log.retention().delete(startOffset, change.truncations());
            }
        } catch (final IOException | StorageException e) {
            onFailure(log, e);
        }
    }

    private int deleteScheduled(List<OpenLog> changed, long nowMs) throws IOException {
        if (nowMs < scheduledAtMs) {
            return 0;
        }
        scheduledAtMs = nowMs + PAUSE_MS;
        try {
            for (int i = 0; i < changed.size(); i++) {
                prepareScheduled(changed.get(i));
            }
            if (!due.isEmpty()) {
                offsets.raiseLogStarts(due.values());
                deleteDue();
            }
            return due.size();
        } catch (final NoSpaceException e) {
            return deleteWholeSegments();
        } catch (final NoDescriptorException e) {
            // The requests stay scheduled.
            return 0;
        } finally {
            due.clear();
        }
    }

    /**
     * Frees space when the checkpoint of the scheduled log starts does not fit. It deletes whole segments, raises each
     * start only in memory, and leaves the checkpoint to a later cycle. Each start stays below the requested one: with
     * the segments 0, 100 and 200 and a request for 200, only segment 0 is deleted. The request therefore stays
     * scheduled, and its client waits until the checkpoint has it. After a crash before the checkpoint, the deletion
     * counts as an eviction, which other replicas do not follow. R36 has the resulting limit for requests of a lower
     * start.
     *
     * <p>{@code LogRetention.checkpointStart} is the same fallback for a standalone log's direct call, and writes the
     * checkpoint again at once, because its caller must get a durable start or an exception. This method serves the
     * replicas of a broker too. They have no bounds file to record a start in, and their requests can wait.
     */
    private int deleteWholeSegments() {
        final Map<OpenLog, LogStartChange> requests = new LinkedHashMap<>(due);
        due.clear();
        requests.forEach((log, request) -> {
            final LogSegments segments = log.owners().segments();
            final LogView view = segments.view();
            final int dropped = view.floor(request.startOffset() - 1);
            if (dropped > 0) {
                due.put(log, segments.startChange(view.segment(dropped).baseOffset(), request.truncations()));
            }
        });
        offsets.raiseLogStartsLater(due.values());
        return deleteDue();
    }

    private void prepareScheduled(OpenLog log) {
        try {
            final LogStartChange change = log.retention().prepareScheduled();
            if (change != null) {
                due.put(log, change);
            }
        } catch (final IOException | RuntimeException e) {
            onFailure(log, e);
        }
    }

    /** Returns the number of deleted segments. */
    private int deleteDue() {
        int dropped = 0;
        for (final Map.Entry<OpenLog, LogStartChange> entry : due.entrySet()) {
            final LogStartChange change = entry.getValue();
            try {
                dropped += entry.getKey().retention().delete(change.startOffset(), change.truncations());
            } catch (final IOException | RuntimeException e) {
                onFailure(entry.getKey(), e);
            }
        }
        return dropped;
    }

    private static void onFailure(OpenLog log, Exception cause) {
        if (!NoDescriptorException.explains(cause)) {
            log.fail(cause);
        }
    }

    private long newStart(int log, List<RetentionDecision> capped) {
        return facts.get(log).startOffsetWithout(capped.get(log).dropped());
    }
}
