package io.tidemark.log.store;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.clean.CompactionPass;
import io.tidemark.log.clean.LogCleaner;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.runtime.Turns;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the logs of a store in turn, one at a time, so that there is only one key map. The store's maintenance
 * lock guards it, except for {@link #reservedBytes}.
 */
public final class StoreCleaner {
    private static final long CHECK_INTERVAL_MS = 1_000;
    /** Larger stores are checked less often, which bounds the idle CPU use. */
    private static final int LOGS_PER_INTERVAL = 500;
    /** Bounds the compaction in a close. A step reads about a mebibyte. */
    private static final int STEPS_AT_CLOSE_MAX = 1024;

    private final long memoryBytes;
    private final long intervalMs;
    private final BooleanSupplier mayBegin = this::askForTurn;
    /** A store without a runtime's threads competes with no other. The caller of its cycles might never end a turn. */
    private volatile Turns.Ticket ticket = new Turns().newTicket(StoreCleaner.class, () -> {});

    private boolean isWaiting;
    private long checkAtMs = Long.MIN_VALUE;
    private int turn;
    private volatile @Nullable Running running;
    private volatile long passBytes;

    private record Running(LogCleaner cleaner, CompactionPass pass) {}

    public StoreCleaner(LogStoreConfig config) {
        memoryBytes = config.cleanerMemoryBytes();
        intervalMs = Math.min(CHECK_INTERVAL_MS, config.retentionInterval().toMillis());
    }

    /** Makes each later pass wait for a turn. */
    public void takeTurns(Turns.Ticket own) {
        ticket = own;
    }

    private boolean askForTurn() {
        isWaiting = !ticket.ask();
        return !isWaiting;
    }

    /** Makes the next run look for a pass that is due. */
    void hurry() {
        checkAtMs = Long.MIN_VALUE;
    }

    /** Starts a pass that is due, or runs one step of the current pass. Returns the number of work items. */
    public int run(List<OpenLog> logs, long nowMs) {
        final Running current = running;
        if (current == null) {
            if (nowMs < checkAtMs && !ticket.isGranted()) {
                return 0;
            }
            isWaiting = false;
            try {
                return beginNext(logs, nowMs);
            } finally {
                if (running == null && !isWaiting) {
                    ticket.release();
                }
            }
        }
        try {
            if (!current.pass.step()) {
                stop(true);
            }
            passBytes = current.pass.reservedBytes();
        } catch (final IOException | RuntimeException | InternalError | OutOfMemoryError e) {
            try {
                stop(true);
            } finally {
                current.cleaner.retryLater(e, nowMs);
            }
        }
        return 1;
    }

    private int beginNext(List<OpenLog> logs, long nowMs) {
        int work = 0;
        for (int i = 0; i < logs.size() && !isWaiting; i++) {
            turn = (turn + 1) % logs.size();
            final OpenLog log = logs.get(turn);
            if (!log.cleaner().isEnabled(nowMs)) {
                continue;
            }
            try {
                work += log.rollIfDue(false, nowMs);
                final CompactionPass pass = log.cleaner().begin(memoryBytes, 0, mayBegin);
                if (pass != null) {
                    passBytes = memoryBytes;
                    running = new Running(log.cleaner(), pass);
                    return work + 1;
                }
            } catch (final IOException | StorageException e) {
                log.cleaner().retryLater(e, nowMs);
            }
        }
        checkAtMs = nowMs + intervalMs * Math.max(1, logs.size() / LOGS_PER_INTERVAL);
        return work;
    }

    /** Returns the memory that the current pass may use. Does not wait for the pass. */
    public long reservedBytes() {
        return running == null ? 0 : passBytes;
    }

    /** Compacts a log on the calling thread, in place of the current pass. */
    public void compactNow(OpenLog log) {
        stop(true);
        log.compactNow(memoryBytes);
    }

    /**
     * Compacts what a log that is about to be closed has inherited, so that a log that is only ever open briefly does
     * not grow for ever. The work is bounded.
     */
    public void catchUp(OpenLog log, long nowMs) {
        try {
            // For the next run to compact.
            log.rollIfDue(false, nowMs);
        } catch (final StorageException e) {
            // The log has failed, which its close reports.
            return;
        }
        final Running current = running;
        final boolean isOther = current != null && current.cleaner != log.cleaner();
        if (isOther && !log.cleaner().hasInheritedBacklog()) {
            return;
        }
        if (isOther) {
            stop(true);
        }
        final List<OpenLog> only = List.of(log);
        checkAtMs = nowMs;
        for (int steps = 0; log.cleaner().hasInheritedBacklog() && run(only, nowMs) > 0; steps++) {
            if (steps == STEPS_AT_CLOSE_MAX) {
                Warnings.ofLog("compaction is behind, because the log is closed before a pass ends: directory="
                        + log.owners().context().files().directory() + ", sizeBytes=" + log.sizeBytes()
                        + "; keep it open for longer, or call compact()");
                break;
            }
        }
        stop(true);
    }

    /** Ends the current pass, if any. Segments that it has replaced stay compacted. */
    public void stop(boolean deletesCopy) {
        final Running current = running;
        running = null;
        try {
            if (current != null) {
                current.pass.release(deletesCopy);
            }
        } finally {
            ticket.release();
        }
    }
}
