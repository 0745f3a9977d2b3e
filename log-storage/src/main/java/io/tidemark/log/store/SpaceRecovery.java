package io.tidemark.log.store;

import io.tidemark.log.clean.LogCleaner;
import io.tidemark.log.core.Archive;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.LogView;
import java.util.ArrayList;
import java.util.List;

/**
 * Acts on a disk that is running out of space: it sizes the reserve, compacts regardless of the dirty ratio, and lets
 * appends resume. A full archive starts a compaction too. Each record is the cause of at most one. Maintenance thread
 * only.
 */
final class SpaceRecovery {
    private static final long INTERVAL_MS = 100;
    /** A check visits every log and segment, so large stores wait longer. */
    private static final int LOGS_PER_MS = 10;

    private static final int SEGMENTS_PER_MS = 100;
    /** Compaction may begin once appends have less than this part of the disk left, up to a limit. */
    private static final int EARLY_PART = 10;

    private static final long EARLY_BYTES_MAX = 2L << 30;
    /** Fewer new bytes than this part of the early room are compacted only for a rejected append, after a pause. */
    private static final int SMALL_PART = 8;
    /** The pause is as long as the last compaction, up to this. */
    private static final long PAUSE_MAX_MS = 5_000;
    /** After so long, appends resume even if no more than their own size has become free. */
    private static final long RESUME_MS = 10_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final DiskReserve reserve;
    private final long earlyBytes;
    private long checkAtMs = Long.MIN_VALUE;
    private long pausedUntilMs = Long.MIN_VALUE;
    private long compactingSinceMs = NEVER;
    private long lowSinceMs = NEVER;
    private boolean isWanted;
    /** Whether new records wait for the end of the pause. */
    private boolean isPaused;

    SpaceRecovery(DiskReserve reserve) {
        this.reserve = reserve;
        earlyBytes = Math.min(EARLY_BYTES_MAX, reserve.diskBytes() / EARLY_PART);
    }

    /** Runs a check if one is due, and returns whether a compaction for space is waiting or running. */
    boolean run(List<OpenLog> logs, long nowMs) {
        return nowMs >= checkAtMs && check(logs, nowMs);
    }

    boolean check(List<OpenLog> logs, long nowMs) {
        boolean isAnyCopied = false;
        for (int i = 0; i < logs.size() && !isAnyCopied; i++) {
            isAnyCopied = logs.get(i).owners().settings().copiesSegments();
        }
        checkAtMs = nowMs + Math.max(INTERVAL_MS, logs.size() / LOGS_PER_MS);
        isWanted |= reserve.pollRejection();
        final boolean wasCompacting = compactingSinceMs != NEVER;
        boolean isCompacting = false;
        isPaused = false;
        if (isAnyCopied) {
            final long roomBytes = reserve.roomForCopy();
            for (final OpenLog log : logs) {
                log.cleaner().retryIfChanged(roomBytes, nowMs);
                if (log.cleaner().isEnabled(nowMs) && isArchiveFull(log)) {
                    log.cleaner().forceArchived();
                }
            }
            final long largest = sizeReserve(logs, roomBytes, nowMs);
            isCompacting = compact(logs, largest, wasCompacting, nowMs);
        } else {
            reserve.keepRoomFor(0);
        }
        if (isCompacting != wasCompacting) {
            if (wasCompacting) {
                pausedUntilMs = nowMs + Math.min(PAUSE_MAX_MS, nowMs - compactingSinceMs);
            }
            compactingSinceMs = isCompacting ? nowMs : NEVER;
        }
        lowSinceMs = reserve.isLow() ? Math.min(lowSinceMs, nowMs) : NEVER;
        if (lowSinceMs != NEVER && ((wasCompacting && !isCompacting) || nowMs - lowSinceMs >= RESUME_MS)) {
            reserve.resumeIfFits();
        }
        reserve.advise(reserve.isLow() ? advice(logs, isCompacting || isPaused) : "");
        return isCompacting;
    }

    /**
     * Keeps room for the largest segment that can be copied, and returns its size. A segment that is much larger than
     * the reserve counts only if there is room for it now, and compaction can split it.
     */
    private long sizeReserve(List<OpenLog> logs, long roomBytes, long nowMs) {
        long largest = 0;
        int visited = 0;
        for (int i = 0; i < logs.size(); i++) {
            final OpenLog log = logs.get(i);
            if (log.isFailed() || !log.owners().settings().copiesSegments()) {
                continue;
            }
            final long bytesMax = log.config().cleanupPolicy().compacts()
                    ? Math.max(roomBytes, reserve.oversizeBytes())
                    : reserve.oversizeBytes();
            final LogView view = log.view();
            for (int number = 0; number < view.segmentCount(); number++) {
                final int bytes = view.segment(number).size();
                largest = bytes <= bytesMax ? Math.max(largest, bytes) : largest;
            }
            visited += view.segmentCount();
        }
        checkAtMs = Math.max(checkAtMs, nowMs + visited / SEGMENTS_PER_MS);
        reserve.keepRoomFor(largest);
        return largest;
    }

    private static boolean isArchiveFull(OpenLog log) {
        final Archive archive = log.archive();
        return archive != null && archive.isStoreFull();
    }

    /**
     * Compacts once the new records have taken half of the room that there was, so that appends need not fail. If they
     * do, it compacts whatever is new.
     */
    private boolean compact(List<OpenLog> logs, long largest, boolean wasCompacting, long nowMs) {
        final long roomBytes = reserve.roomForAppends();
        isWanted |= reserve.isLow();
        if (!isWanted && !wasCompacting && roomBytes >= earlyBytes) {
            return false;
        }
        final List<OpenLog> idle = new ArrayList<>();
        final long[] newBytes = new long[logs.size()];
        long total = 0;
        boolean isCompacting = false;
        for (final OpenLog log : logs) {
            final LogCleaner cleaner = log.cleaner();
            if (cleaner.isForced(nowMs)) {
                isCompacting = true;
            } else if (cleaner.isEnabled(nowMs) && !log.isFailed()) {
                newBytes[idle.size()] = cleaner.compactableBytes(log.retention().facts(nowMs), 0, nowMs);
                total += newBytes[idle.size()];
                idle.add(log);
            }
        }
        final boolean isMuch = total >= earlyBytes / SMALL_PART;
        final boolean isUrgent = isWanted && (isMuch || nowMs >= pausedUntilMs);
        isPaused = isWanted && !isUrgent && total > 0;
        final boolean isEarly = isMuch && roomBytes < Math.min(earlyBytes, total);
        for (int i = 0; i < idle.size(); i++) {
            final OpenLog log = idle.get(i);
            if (newBytes[i] > 0 && (isUrgent || (isEarly && newBytes[i] >= total / idle.size()))) {
                isCompacting |= log.cleaner().force(log.retention().facts(nowMs), Long.MAX_VALUE, nowMs);
            } else if (isUrgent && largest > reserve.oversizeBytes()) {
                isCompacting |= log.cleaner().requestSplit();
            }
        }
        // Appends that resume before the pause has ended ask again when they fail.
        isWanted = false;
        return isCompacting;
    }

    private static String advice(List<OpenLog> logs, boolean isCompacting) {
        long bytes = 0;
        for (final OpenLog log : logs) {
            final String problem = log.cleaner().shortage();
            if (problem != null) {
                return "; " + problem;
            }
            bytes += log.sizeBytes();
        }
        if (isCompacting) {
            return "; compaction is about to free what it can, from the records that are replicated and archived";
        }
        return "; the records that the settings keep do not fit: logBytes=" + bytes;
    }
}
