package io.tidemark.log.store;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.DeferredFileCleanup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * Removes logs in crash-safe steps: close without flushing, durably rename the directory, then delete its files in a
 * later maintenance cycle or run, once no lease remains or the wait for that has timed out. Failed
 * deletions are retried. Thread-safe.
 */
public final class LogRemoval {
    /** Ending of directories that are to be deleted. */
    public static final String DELETED = "-delete";
    /** Suffix of quarantined directories. */
    public static final String STRAY = "-stray";
    /** Ending of directories of corrupt logs that were fetched again. */
    public static final String REPLACED = "-damaged-stray";
    /** Directories deleted in one cycle, so that the extents of other logs do not wait for long. */
    static final int DIRECTORIES_PER_CYCLE_MAX = 8;

    /** Time between two attempts to delete a directory. */
    public static final long RETRY_NS = TimeUnit.SECONDS.toNanos(30);

    /** After this wait, files are unlinked despite leases. A leased file stays readable and keeps its space. */
    private static final long LEASE_WAIT_NS = TimeUnit.SECONDS.toNanos(30);

    private final LogDirectories directories;
    private final StoreMetadata storeMetadata;
    private final DeferredFileCleanup cleanup;
    private final NanoClock clock;
    private final Map<Path, Waiting> pending = new HashMap<>();

    /** A directory that waits for its last lease, or for the next attempt. */
    private static final class Waiting {
        private final List<MappedFile> mappings;
        private final long leaseDeadlineNs;
        private long notBeforeNs;

        private Waiting(List<MappedFile> mappings, long notBeforeNs) {
            this.mappings = mappings;
            this.leaseDeadlineNs = notBeforeNs + LEASE_WAIT_NS;
            this.notBeforeNs = notBeforeNs;
        }

        private boolean isDue(long nowNs) {
            mappings.removeIf(MappedFile::isUnmapped);
            return nowNs - notBeforeNs >= 0 && (mappings.isEmpty() || nowNs - leaseDeadlineNs >= 0);
        }
    }

    public LogRemoval(StoreMetadata storeMetadata, DeferredFileCleanup cleanup, NanoClock clock) {
        this.directories = storeMetadata.directories();
        this.storeMetadata = storeMetadata;
        this.cleanup = cleanup;
        this.clock = clock;
    }

    /**
     * Cleans up at startup: resumes deletions, deletes unfinished logs, quarantines replicas that lost their topic id,
     * and drops the checkpoints of missing logs.
     */
    public synchronized void cleanUpAtStartup() throws IOException {
        final boolean isBrokers = storeMetadata.isBrokers();
        if (!storeMetadata.wasCleanlyStopped()) {
            if (isBrokers && storeMetadata.hasOrphanedLog()) {
                storeMetadata.beginRun();
            }
            for (final TopicPartition partition : directories.existing()) {
                if (!isBrokers && storeMetadata.offsets().recoveryPoint(partition) > 0) {
                    continue;
                }
                // A replica without a topic id cannot be opened, so it must be handled here.
                if (!directories.deleteUnfinished(partition) && isBrokers && directories.hasLostTopicId(partition)) {
                    directories.moveAside(partition, STRAY);
                }
            }
        }
        storeMetadata.offsets().forgetAllBut(storeMetadata.withOrphaned(directories.existing()));
        for (final Path directory : directories.withEnding(DELETED)) {
            wait(directory, List.of());
        }
    }

    private void wait(Path directory, List<MappedFile> mappings) {
        pending.put(directory, new Waiting(new ArrayList<>(mappings), clock.nanoTime()));
    }

    /**
     * Takes a log out of the data directory. Requires the store's maintenance lock.
     *
     * @return false when there is no such log of this topic
     */
    public boolean remove(TopicPartition partition, UUID topicId, @Nullable OpenLog open, String suffix)
            throws IOException {
        final boolean isPresent = directories.isPresent(partition, topicId);
        if (open == null
                && storeMetadata.isOrphaned(partition)
                && !directories.existing().contains(partition)) {
            // The caller gives up a log whose directory is gone, so its name may be used again.
            storeMetadata.beginRun();
            storeMetadata.forget(partition);
            directories.deletePositionsInStore(partition);
        }
        if (!isPresent && (open == null || directories.existing().contains(partition))) {
            return false;
        }
        // Remove the clean shutdown marker before the first change.
        storeMetadata.beginRun();
        if (open != null) {
            if (suffix.equals(DELETED) || !isPresent) {
                // Release the open log even if its directory was deleted externally.
                open.abandon();
            } else {
                open.close();
            }
            open.backgroundFlush().awaitClosedFiles();
        }
        moveAway(partition, topicId, isPresent, suffix);
        return true;
    }

    private synchronized void moveAway(TopicPartition partition, UUID topicId, boolean isPresent, String suffix)
            throws IOException {
        // Cancel pending file cleanup, because a new log may reuse the file names.
        final List<MappedFile> leased = cleanup.takeBelow(directories.directoryOf(partition));
        final Path renamed = isPresent ? directories.moveAside(partition, suffix) : null;
        storeMetadata.forget(partition);
        directories.deletePositionsInStore(partition);
        if (renamed != null && suffix.equals(DELETED)) {
            wait(renamed, leased);
        } else if (renamed != null && suffix.equals(REPLACED)) {
            keepOne(partition, topicId, renamed, leased);
        }
    }

    /**
     * Keeps only one corrupt copy of a log, so that repeated corruption cannot fill the disk. The copy that extends
     * furthest is the most useful if the other replicas are lost, and need not be the newest.
     */
    private void keepOne(TopicPartition partition, UUID topicId, Path newest, List<MappedFile> leased) {
        try {
            Path kept = newest;
            for (final Path other : directories.withEnding(REPLACED)) {
                if (!other.equals(newest)
                        && other.getFileName().toString().startsWith(LogDirectories.movedName(partition) + ".")
                        && directories.topicIdIn(other).equals(Optional.of(topicId))) {
                    final boolean isBetter = directories.reachOf(other).compareTo(directories.reachOf(kept)) >= 0;
                    final Path lesser = isBetter ? kept : other;
                    wait(
                            directories.markDeleted(lesser, REPLACED, DELETED),
                            lesser.equals(newest) ? leased : List.of());
                    kept = isBetter ? other : kept;
                }
            }
        } catch (final IOException e) {
            // Only space is wasted. The next quarantine retries.
        }
    }

    public synchronized int deleteStrays(Set<UUID> topicIds) throws IOException {
        return deleteStrays(topicIds, STRAY) + deleteStrays(topicIds, REPLACED);
    }

    private int deleteStrays(Set<UUID> topicIds, String ending) throws IOException {
        int count = 0;
        for (final Path stray : directories.withEnding(ending)) {
            final Optional<UUID> topicId = directories.topicIdIn(stray);
            if (topicId.isPresent() && topicIds.contains(topicId.get())) {
                wait(directories.markDeleted(stray, ending, DELETED), List.of());
                count++;
            }
        }
        return count;
    }

    public synchronized int run() {
        if (pending.isEmpty()) {
            return 0;
        }
        final long nowNs = clock.nanoTime();
        int tried = 0;
        int deleted = 0;
        for (final Iterator<Map.Entry<Path, Waiting>> all = pending.entrySet().iterator();
                all.hasNext() && tried < DIRECTORIES_PER_CYCLE_MAX; ) {
            final Map.Entry<Path, Waiting> next = all.next();
            if (!next.getValue().isDue(nowNs)) {
                continue;
            }
            if (tried++ == 0 && !forgetDurably()) {
                break;
            }
            try {
                directories.deleteTree(next.getKey());
                all.remove();
                deleted++;
            } catch (final IOException e) {
                // It takes space and does no other harm; pending() shows it.
                next.getValue().notBeforeNs = nowNs + RETRY_NS;
            }
        }
        return deleted;
    }

    /** Returns false if the directories must wait for a later cycle. */
    private boolean forgetDurably() {
        try {
            return storeMetadata.offsets().writeForgotten();
        } catch (final IOException e) {
            // Free the space anyway. After a crash here, the next start conservatively treats the log as lost.
            return true;
        }
    }

    public synchronized int pending() {
        return pending.size();
    }
}
