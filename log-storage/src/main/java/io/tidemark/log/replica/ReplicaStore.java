package io.tidemark.log.replica;

import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.ReplicaMetadataFile;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.log.replica.shared.LargestTopic;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.LogRemoval;
import io.tidemark.log.store.OpenLogs;
import io.tidemark.log.store.SpaceUsers;
import io.tidemark.log.store.StoreCycles;
import io.tidemark.log.store.StoreMaintenance;
import io.tidemark.log.store.StoreMetadata;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The methods of a {@link LogStore} that only a broker needs. Thread-safe. */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class ReplicaStore {
    /** Closes a log and renames its directory, while the store opens no log of that name. */
    @FunctionalInterface
    public interface Remover {
        boolean remove(TopicPartition tp, UUID topicId, String suffix);
    }

    private final BrokerLife life;
    private final StoreMetadata storeMetadata;
    private final LogDirectories directories;
    private final OpenLogs logs;
    private final StoreCycles cycles;
    private final StoreMaintenance maintenance;
    private final LogRemoval removal;
    private final Remover remover;
    private final DiskReserve reserve;

    @SuppressWarnings("exports") // Only the store calls this.
    public ReplicaStore(
            BrokerLife life,
            StoreMetadata storeMetadata,
            OpenLogs logs,
            StoreCycles cycles,
            StoreMaintenance maintenance,
            LogRemoval removal,
            Remover remover,
            DiskReserve reserve) {
        this.life = life;
        this.storeMetadata = storeMetadata;
        this.directories = storeMetadata.directories();
        this.logs = logs;
        this.cycles = cycles;
        this.maintenance = maintenance;
        this.removal = removal;
        this.remover = remover;
        this.reserve = reserve;
    }

    /** Returns the broker's persisted identity and incarnations. */
    public BrokerLife life() {
        return life;
    }

    /**
     * Returns how the disk treats names. Opening a log fails if the disk cannot store its name beside the others.
     *
     * @return what was found when the store was opened
     */
    public FileNames fileNames() {
        return directories.fileNames();
    }

    /**
     * Sets where the fsyncs for rolled segments and {@link LogStoreConfig#flushBytes()} run. By default {@link
     * LogStore#maintain()} runs them itself, which delays its other work.
     *
     * @param executor gets one task at a time and must run each that it accepts; maintenance runs a rejected one
     */
    public void flushOn(Executor executor) {
        maintenance.flushOn(Objects.requireNonNull(executor, "executor"));
    }

    /**
     * Starts the background flushes that {@link LogStore#maintain()} is late for, as while it deletes a large file. The
     * thread behind {@link #flushOn} may call this whenever it is idle. Does not wait for maintenance.
     *
     * @return the number of logs whose flush has started
     */
    public int startLateFlushes() {
        return maintenance.startLateFlushes(logs);
    }

    /**
     * Reads the text that {@link #saveReplicaMetadata} stored. The log need not be open.
     *
     * @param tp the partition
     * @return empty when the file is missing or corrupt
     * @throws StorageException if an I/O error occurs
     */
    public Optional<String> replicaMetadata(TopicPartition tp) {
        return directories.call(
                "replica metadata cannot be read: log=" + tp,
                () -> ReplicaMetadataFile.read(directories.fileSystem(), directories.directoryOf(tp)));
    }

    /**
     * Stores a broker's description of a replica beside its log, atomically and durably. The first description of a new
     * log is durable only from the log's first flush, as is its directory. Does nothing when there is no such log. Must
     * not be called while the log is being opened.
     *
     * @param tp the partition
     * @param topicId the topic id
     * @param text lines that each end with a line feed
     * @throws StorageException if it may not be durable
     */
    public void saveReplicaMetadata(TopicPartition tp, UUID topicId, String text) {
        Objects.requireNonNull(text, "text");
        Headroom.requireStack();
        try (Mutex unused = cycles.lock().enter()) {
            cycles.requireOpen();
            try {
                final OpenLog log = logs.get(tp);
                if (directories.isPresent(tp, topicId)
                        && (log == null
                                || !log.owners().flushPoint().directorySync().tryWriteReplicaMetadata(text))) {
                    ReplicaMetadataFile.write(directories.fileSystem(), directories.directoryOf(tp), text);
                }
            } catch (final IOException e) {
                throw directories.failed("replica metadata cannot be saved: log=" + tp, e);
            }
        }
    }

    /**
     * Closes a log if necessary and renames its directory with the suffix {@code -stray}, for an operator to inspect.
     * Waits for any append or maintenance cycle in progress.
     *
     * @param tp the partition
     * @param topicId the topic id
     * @param isReplaced whether the log will be fetched again from replicas that have all its data. Of several such
     *     copies only the one that extends furthest is kept; {@link LogStore#maintain()} deletes the others.
     * @return false, with no effect, if there is no such log with this topic id
     * @throws IllegalStateException if the log is being opened
     * @throws StorageException if the rename may not be durable
     */
    public boolean quarantine(TopicPartition tp, UUID topicId, boolean isReplaced) {
        return remover.remove(tp, topicId, isReplaced ? LogRemoval.REPLACED : LogRemoval.STRAY);
    }

    /**
     * Schedules the quarantined directories of the given topics for deletion by {@link LogStore#maintain()}.
     *
     * @return the number of directories
     * @throws StorageException if an I/O error occurs
     */
    public int deleteStrays(Set<UUID> topicIds) {
        cycles.requireOpen();
        return directories.call("strays cannot be deleted", () -> removal.deleteStrays(topicIds));
    }

    /** Asks the file system how much room the logs have. */
    public StoreSpace space() {
        final long roomBytes = reserve.roomForAppends();
        boolean isFull = roomBytes <= 0 || reserve.isLow();
        long logBytes = 0;
        for (final OpenLog log : logs.all()) {
            logBytes += log.sizeBytes();
            isFull |= !log.isFailed() && log.appender().waitsForDisk();
        }
        return new StoreSpace(logBytes, roomBytes, reserve.reserveBytes(), isFull);
    }

    /** Returns the largest of the topics whose names match, or empty if none has records here. */
    public Optional<LargestTopic> largestTopic(Predicate<String> names) {
        return SpaceUsers.largest(logs.all(), names);
    }

    /** Returns the last checkpointed high watermark, which may be stale, or 0 if there is none. */
    public long checkpointedHighWatermark(TopicPartition tp) {
        return storeMetadata.offsets().highWatermark(tp);
    }

    /**
     * Durably checkpoints high watermarks, keeping the entries of other existing logs. They are read under the
     * checkpoint lock, so if the caller lowers one before truncating, a concurrent checkpoint cannot restore it.
     *
     * @param hws gives offsets by partition; called once, must not call this store
     * @throws StorageException if they may not be durable
     */
    public void checkpointHighWatermarks(Supplier<Map<TopicPartition, Long>> hws) {
        cycles.requireOpen();
        try {
            storeMetadata.beginRun();
            storeMetadata.offsets().writeHighWatermarks(hws, directories);
        } catch (final IOException e) {
            throw directories.failed("high watermarks cannot be checkpointed", e);
        }
    }
}
