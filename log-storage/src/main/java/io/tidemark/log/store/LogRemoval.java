package io.tidemark.log.store;

import io.tidemark.log.Log;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.core.Internals;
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
 * Takes whole logs away, in steps of which each may be the last one before a crash: the log is closed without making
 * anything durable; its folder gets a name that no start takes for a log, durably; then, one cycle of maintenance or
 * one start later, the folder goes file by file, when no lease holds a mapping of it any more. A folder that cannot be
 * deleted is tried again after a while. Any thread.
 */
public final class LogRemoval {
    /** Ending of folders that are to be deleted. */
    public static final String DELETED = "-delete";
    /** Ending of folders that somebody is to look at. */
    public static final String STRAY = "-stray";
    /** Ending of folders of damaged logs that were fetched again. */
    public static final String REPLACED = "-damaged-stray";
    /** Folders deleted in one cycle, so that the extents of other logs do not wait for long. */
    static final int FOLDERS_PER_CYCLE_MAX = 8;

    /** Time between two attempts to delete a folder. */
    public static final long RETRY_NS = TimeUnit.SECONDS.toNanos(30);

    private final LogDirectories directories;
    private final StoreMetadata ledger;
    private final DeferredFileCleanup dying;
    private final NanoClock clock;
    private final Map<Path, Waiting> pending = new HashMap<>();

    /** A folder that waits for its last lease, or for the next attempt. */
    private static final class Waiting {
        private final List<MappedFile> mappings;
        private long notBeforeNs;

        private Waiting(List<MappedFile> mappings, long notBeforeNs) {
            this.mappings = mappings;
            this.notBeforeNs = notBeforeNs;
        }

        private boolean isFree() {
            mappings.removeIf(MappedFile::isUnmapped);
            return mappings.isEmpty();
        }
    }

    /**
     * The removal of logs from a store.
     *
     * @param directories of the logs
     * @param ledger of the store
     * @param dying files that wait for their last lease
     * @param clock measures the time between attempts
     */
    public LogRemoval(LogDirectories directories, StoreMetadata ledger, DeferredFileCleanup dying, NanoClock clock) {
        this.directories = directories;
        this.ledger = ledger;
        this.dying = dying;
        this.clock = clock;
    }

    /**
     * Finds what an earlier run left to be deleted, deletes folders of logs that a crash kept from being made, moves
     * those out of the way that no longer say whose they are, and forgets what was noted about logs that are gone.
     *
     * @throws IOException when the data folder cannot be listed
     */
    public synchronized void findLeft() throws IOException {
        if (!ledger.wasCleanlyStopped()) {
            if (ledger.hasOrphanedLog()) {
                ledger.beginRun();
            }
            for (final TopicPartition partition : directories.existing()) {
                // Nobody can open a folder without a topic, and nobody else would ask for it.
                if (!directories.deleteUnfinished(partition) && directories.hasLostTopicId(partition)) {
                    directories.moveAside(partition, STRAY);
                }
            }
        }
        ledger.offsets().forgetAllBut(directories.existing());
        for (final Path directory : directories.withEnding(DELETED)) {
            wait(directory, List.of());
        }
    }

    private void wait(Path directory, List<MappedFile> mappings) {
        pending.put(directory, new Waiting(new ArrayList<>(mappings), clock.nanoTime()));
    }

    /**
     * Takes a log out of the data folder.
     *
     * @param partition names the log
     * @param topicId of its topic
     * @param open the log if it is open
     * @param suffix ending of its folder from now on
     * @return false when there is no such log of this topic
     * @throws IOException when it may come back
     */
    public synchronized boolean takeAway(TopicPartition partition, UUID topicId, @Nullable Log open, String suffix)
            throws IOException {
        final boolean isPresent = directories.isPresent(partition, topicId);
        if (!isPresent && (open == null || directories.existing().contains(partition))) {
            return false;
        }
        // Before anything is done: from the first step on the folder is no cleanly closed one.
        ledger.beginRun();
        if (open != null) {
            if (suffix.equals(DELETED) || !isPresent) {
                // If somebody else deleted the folder, what is open is all that is left of the log.
                Internals.get().abandon(open);
            } else {
                open.close();
            }
        }
        // What was to be cut or deleted goes with the folder: a new log may have files of the same names.
        final List<MappedFile> leased = dying.takeBelow(directories.directoryOf(partition));
        final Path renamed = isPresent ? directories.moveAside(partition, suffix) : null;
        ledger.forget(partition);
        if (renamed != null && suffix.equals(DELETED)) {
            wait(renamed, leased);
        } else if (renamed != null && suffix.equals(REPLACED)) {
            keepOne(partition, topicId, renamed, leased);
        }
        return true;
    }

    /**
     * Has all but one of a log's damaged folders deleted, so that a disk that damages one after the other is not filled
     * by them. One that was still being fetched when it was damaged reaches less far than the one before it, which is
     * the better one to have if the other replicas are lost.
     */
    private void keepOne(TopicPartition partition, UUID topicId, Path newest, List<MappedFile> leased) {
        try {
            Path kept = newest;
            for (final Path other : directories.withEnding(REPLACED)) {
                // A name that was too long for its ending does not tell the partition: such folders are all kept.
                if (!other.equals(newest)
                        && other.getFileName().toString().startsWith(partition + ".")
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
            // They take space and do no other harm. The next one that is set aside tries again.
        }
    }

    /**
     * Has folders deleted that were moved out of the way.
     *
     * @param topicIds topics whose folders are to go
     * @return their number
     * @throws IOException when they cannot be found or renamed
     */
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

    /**
     * Deletes folders that nobody looks at.
     *
     * @return the number of folders deleted
     */
    public synchronized int run() {
        if (pending.isEmpty()) {
            return 0;
        }
        final long nowNs = clock.nanoTime();
        int tried = 0;
        int deleted = 0;
        for (final Iterator<Map.Entry<Path, Waiting>> all = pending.entrySet().iterator();
                all.hasNext() && tried < FOLDERS_PER_CYCLE_MAX; ) {
            final Map.Entry<Path, Waiting> next = all.next();
            if (next.getValue().notBeforeNs - nowNs > 0 || !next.getValue().isFree()) {
                continue;
            }
            if (tried++ == 0) {
                forgetDurably();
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

    private void forgetDurably() {
        try {
            ledger.offsets().writeForgotten();
        } catch (final IOException e) {
            // A full disk must not keep its space. If the process is killed now, the next start takes the log for lost,
            // and vouches for less than it could.
        }
    }

    /**
     * The folders that still take space.
     *
     * @return their number
     */
    public synchronized int pending() {
        return pending.size();
    }
}
