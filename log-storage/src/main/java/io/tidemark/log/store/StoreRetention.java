package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.core.LogMaintenance;
import io.tidemark.log.core.LogStartChange;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.retention.LogFacts;
import io.tidemark.log.retention.RetentionDecision;
import io.tidemark.log.retention.RetentionPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.LongArrayList;

/**
 * Applies retention to all logs: decides, checkpoints the new log starts in one write, then deletes. On a full disk it
 * deletes first. Maintenance thread only.
 */
public final class StoreRetention {
    private final OffsetCheckpoints offsets;
    private final ScheduledDeletions scheduled;
    private final long intervalMs;
    private final long bytesMax;
    private long lastMs;
    /** Reused between checks to avoid allocation. */
    private final List<Log> logs = new ArrayList<>();

    private final LongArrayList truncations = new LongArrayList();
    private final List<LogFacts> facts = new ArrayList<>();
    private final List<RetentionDecision> decisions = new ArrayList<>();

    public StoreRetention(OffsetCheckpoints offsets, LogStoreConfig config, long nowMs) {
        this.offsets = offsets;
        this.scheduled = new ScheduledDeletions(offsets);
        this.intervalMs = config.retentionInterval().toMillis();
        this.bytesMax = config.bytesMax();
        this.lastMs = nowMs - intervalMs;
    }

    public int run(List<Log> open, List<Log> changed, long nowMs) throws IOException {
        final int work = scheduled.run(changed, nowMs);
        if (nowMs - lastMs < intervalMs) {
            return work;
        }
        lastMs = nowMs;
        try {
            decide(open, nowMs);
            return work + act(RetentionPolicy.capped(facts, decisions, bytesMax), nowMs);
        } finally {
            logs.clear();
            truncations.clear();
            facts.clear();
            decisions.clear();
        }
    }

    private void decide(List<Log> open, long nowMs) {
        for (int i = 0; i < open.size(); i++) {
            final Log log = open.get(i);
            if (log.isFailed()) {
                // It is not counted either: no other log loses records for one that is broken.
                continue;
            }
            final LogMaintenance maintenance = LogMaintenance.of(log);
            logs.add(log);
            truncations.addLong(maintenance.truncations());
            facts.add(maintenance.facts(nowMs));
            decisions.add(RetentionPolicy.decide(facts.get(facts.size() - 1), maintenance.retentionRules(), nowMs));
        }
    }

    private int act(List<RetentionDecision> capped, long nowMs) throws IOException {
        int work = 0;
        boolean isAnyDropped = false;
        for (int i = 0; i < logs.size(); i++) {
            work += rollIfDue(logs.get(i), capped.get(i), nowMs);
            isAnyDropped |= capped.get(i).dropped() > 0;
        }
        return isAnyDropped ? work + delete(capped) : work;
    }

    private static int rollIfDue(Log log, RetentionDecision decision, long nowMs) {
        try {
            return LogMaintenance.of(log).rollIfDue(decision.rollsActive(), nowMs);
        } catch (final StorageException e) {
            // The log has failed, which its next use reports. Continue with the others.
            return 0;
        }
    }

    private int delete(List<RetentionDecision> capped) throws IOException {
        final List<LogStartChange> changes = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            if (capped.get(i).dropped() > 0) {
                changes.add(LogMaintenance.of(logs.get(i)).startChange(newStart(i, capped), truncations.getLong(i)));
            }
        }
        try {
            offsets.raiseLogStarts(changes);
        } catch (final NoSpaceException e) {
            // Delete first to free space. The first remaining segment then implies the log start.
            offsets.raiseLogStartsLater(changes);
        }
        int work = 0;
        for (int i = 0; i < logs.size(); i++) {
            if (capped.get(i).dropped() > 0) {
                final LogMaintenance log = LogMaintenance.of(logs.get(i));
                try {
                    work += log.delete(newStart(i, capped), truncations.getLong(i));
                } catch (final IOException | RuntimeException e) {
                    if (!NoDescriptorException.explains(e)) {
                        log.fail(e);
                    }
                }
            }
        }
        return work;
    }

    private long newStart(int log, List<RetentionDecision> capped) {
        return facts.get(log).startOffsetWithout(capped.get(log).dropped());
    }
}
