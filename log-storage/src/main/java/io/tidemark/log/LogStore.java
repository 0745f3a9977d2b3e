package io.tidemark.log;

import io.tidemark.log.core.Internals;
import io.tidemark.log.core.StoreClock;
import io.tidemark.log.core.StoreContext;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.recovery.ReplicaMetadataFile;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.store.DryRunFileSystem;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.LogLoader;
import io.tidemark.log.store.LogRemoval;
import io.tidemark.log.store.LogUse;
import io.tidemark.log.store.OpenLogs;
import io.tidemark.log.store.OpenWriters;
import io.tidemark.log.store.StoreLock;
import io.tidemark.log.store.StoreMaintenance;
import io.tidemark.log.store.StoreMetadata;
import io.tidemark.log.store.StoreOwner;
import io.tidemark.log.store.StoreRecovery;
import io.tidemark.log.store.StoreRetention;
import io.tidemark.log.store.StoreScrubber;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

/**
 * One data folder with many logs, locked against a second process and a second store in this JVM.
 *
 * <p><b>Threading.</b> Any thread, except {@link #maintain()}, which belongs to one maintenance thread at a time. Logs
 * may be opened and closed by several threads at once, each log by one.
 *
 * <p><b>Errors.</b> A log that fails does not disturb the others; after a failure there is no clean-stop marker, so
 * that the next start recovers.
 */
public final class LogStore implements AutoCloseable {
    static {
        Internals.install(new InternalsImpl());
    }

    private final Path directory;
    private final FileSystem fileSystem;
    private final Closeable lock;
    private final DeferredFileCleanup dying = new DeferredFileCleanup();
    private final LogDirectories directories;
    private final StoreMetadata ledger;
    private final StoreLife life;
    private final LogLoader opening;
    private final DiskReserve reserve;
    private final StoreMaintenance maintenance;
    private final LogRemoval removal;
    private final StoreScrubber scrubber;
    private final StoreClock clock;
    private final StoreOwner owner;
    private final OpenLogs logs = new OpenLogs();
    private final Set<TopicPartition> busy = ConcurrentHashMap.newKeySet();
    /** Held for a cycle of maintenance, which closing waits for: it would go on in a folder that is not ours. */
    private final Object maintenanceLock = new Object();

    private volatile boolean closed;

    private LogStore(
            Path directory,
            LogStoreConfig config,
            FileSystem fileSystem,
            EpochClock epochClock,
            NanoClock nanoClock,
            Closeable lock)
            throws IOException {
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.lock = lock;
        final MappingCache cache = new MappingCache(config.mappingsMax(), config.indexMemoryBytes());
        this.directories = new LogDirectories(fileSystem, directory);
        this.reserve = new DiskReserve(fileSystem, directory, config.reserveOn(fileSystem, directory));
        this.ledger = new StoreMetadata(
                fileSystem, directory, config.checkpointInterval().toNanos(), epochClock, nanoClock);
        this.clock = ledger.clock();
        this.life = new StoreLife(fileSystem, ledger, directory, this::requireOpen);
        final OpenWriters writers = new OpenWriters(config.writersMax());
        this.owner = new StoreOwner(logs, ledger, writers);
        final StoreContext context = new StoreContext(owner, dying, reserve, clock);
        this.opening = new LogLoader(fileSystem, directories, ledger, cache, context);
        this.removal = new LogRemoval(directories, ledger, dying, nanoClock);
        this.scrubber = new StoreScrubber(config.scrubInterval(), clock.nowMs());
        this.maintenance = new StoreMaintenance(
                context,
                writers,
                new StoreRetention(ledger.offsets(), config, clock.nowMs()),
                ledger,
                removal,
                scrubber);
    }

    /**
     * Opens a data folder on the machine's file system, or makes it.
     *
     * @param dir the folder; there is no default
     * @param config settings
     * @return the store
     * @throws StorageException when the folder is in use, cannot be written or is damaged
     * @throws IllegalStateException when the JVM lacks the flag that Agrona needs
     */
    public static LogStore open(Path dir, LogStoreConfig config) {
        JvmFlags.require();
        return open(dir, config, new SystemFileSystem(), SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    /**
     * Opens a data folder, or makes it.
     *
     * @param dir the folder
     * @param config settings
     * @param fileSystem that holds it
     * @param epochClock wall clock; may be wrong, or jump
     * @param nanoClock monotonic clock; what ages are measured by
     * @return the store
     * @throws StorageException when the folder is in use, cannot be written or is damaged
     * @throws IllegalStateException when the JVM lacks the flag that Agrona needs
     */
    public static LogStore open(
            Path dir, LogStoreConfig config, FileSystem fileSystem, EpochClock epochClock, NanoClock nanoClock) {
        JvmFlags.require();
        final Closeable lock = StoreLock.take(fileSystem, dir);
        try {
            final LogStore store = new LogStore(dir, config, fileSystem, epochClock, nanoClock, lock);
            store.removal.findLeft();
            return store;
        } catch (final IOException | StorageException e) {
            throw StoreLock.giveBack(lock, dir, e);
        } catch (final RuntimeException | Error e) {
            StoreLock.release(lock, e);
            throw e;
        }
    }

    /**
     * Opens a data folder without ever changing it: what is asked to be done is taken for done. For looking at what
     * {@link #recoverAll} would do. The folder is locked as usual.
     *
     * @param dir the folder, which exists
     * @return the store, to be ended by {@link #abandon}
     * @throws StorageException when the folder is in use, missing or damaged
     */
    public static LogStore openDryRun(Path dir) {
        JvmFlags.require();
        return open(
                dir,
                LogStoreConfig.defaults(),
                new DryRunFileSystem(new SystemFileSystem()),
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("store is closed: folder=" + directory + "; open it again");
        }
    }

    private StorageException failed(String what, IOException cause) {
        return LogDirectories.failed(what, directory, cause);
    }

    UUID newId() {
        return fileSystem.newId();
    }

    /** Returns a new topic id for a log that has none; records that are already there become part of that topic. */
    UUID assignTopicId(TopicPartition tp) {
        try {
            return opening.assignTopicId(tp, newId());
        } catch (final IOException e) {
            throw failed("topic id cannot be written: log=" + tp, e);
        }
    }

    /**
     * What a broker keeps in the folder about itself.
     *
     * @return who it is, and its lives
     */
    public StoreLife life() {
        return life;
    }

    /**
     * Whether the run before this one ended cleanly.
     *
     * @return false for a new folder
     */
    public boolean wasCleanlyStopped() {
        return ledger.wasCleanlyStopped();
    }

    /**
     * Opens a log, or makes it. Whatever was appended may be deleted when the rules of its configuration say so.
     *
     * @param tp names the log
     * @param topicId of its topic
     * @param config settings
     * @return the log; {@link #closeLog} or its own {@code close} ends it
     * @throws IllegalStateException when it is open
     * @throws CorruptLogException when there is damage below its recovery point
     * @throws StorageException when the disk fails
     * @see #openLog(TopicPartition, UUID, LogConfig, LongSupplier)
     */
    public Log openLog(TopicPartition tp, UUID topicId, LogConfig config) {
        return openLog(tp, topicId, config, () -> Long.MAX_VALUE);
    }

    /**
     * Opens a log, or makes it. A folder of the same name that belongs to another topic id is renamed to end with
     * {@code -stray} and left alone.
     *
     * @param tp names the log
     * @param topicId of its topic
     * @param config settings
     * @param retentionLimit what lies at or above it may not be deleted: the high watermark of a replicated log; called
     *     by any thread; negative when nothing may be deleted
     * @return the log; {@link #closeLog} or its own {@code close} ends it
     * @throws IllegalStateException when it is open
     * @throws CorruptLogException when there is damage below its recovery point
     * @throws StorageException when the disk fails
     */
    public Log openLog(TopicPartition tp, UUID topicId, LogConfig config, LongSupplier retentionLimit) {
        return openLog(tp, topicId, config, new LogUse(retentionLimit, false));
    }

    /**
     * Opens a log, or makes it.
     *
     * @param tp names the log
     * @param topicId of its topic
     * @param config settings
     * @param use how it will be used
     * @return the log
     */
    Log openLog(TopicPartition tp, UUID topicId, LogConfig config, LogUse use) {
        requireOpen();
        if (!busy.add(tp)) {
            throw new IllegalStateException("log is being opened: log=" + tp + "; open it once");
        }
        try {
            if (logs.get(tp) != null) {
                throw new IllegalStateException("log is open: log=" + tp + "; close it first");
            }
            final Log log = opening.open(tp, topicId, config, use);
            logs.add(log);
            ledger.logOpened(log);
            return log;
        } catch (final IOException e) {
            throw failed("log cannot be opened: log=" + tp, e);
        } finally {
            busy.remove(tp);
        }
    }

    /**
     * Recovers all logs that were not cleanly closed and are not open, several at a time, so that opening them later
     * costs no time, and looks at those that have lost files since they were closed. Waits until all are done.
     *
     * @param config settings of the logs
     * @param executor runs a task for each log; as many logs are recovered at once as it has threads
     * @param listener is told about each log
     * @return the number of logs that could not be recovered, and were left as they were
     * @throws StorageException when the folder cannot be listed
     */
    public int recoverAll(LogConfig config, Executor executor, RecoveryListener listener) {
        requireOpen();
        final List<TopicPartition> unclean = new ArrayList<>(existing());
        unclean.removeIf(partition -> logs.get(partition) != null || !ledger.needsRecovery(partition));
        return new StoreRecovery(this, config, listener, unclean.size()).run(unclean, executor);
    }

    /**
     * Sets who is told that a log has something to do for its owner, see {@link Log#doOwnerWork()}. Without it the next
     * append does it.
     *
     * @param listener called by the maintenance thread; may hand the log to its owner, and must not wait for it
     */
    public void onOwnerWork(Consumer<Log> listener) {
        owner.onOwnerWork(listener);
    }

    /**
     * Sets who decides about a log in which {@link #maintain()} finds damaged bytes. Without it the log fails, so that
     * nobody can overlook it; whoever opens it again may go on.
     *
     * @param listener is given the log and what is damaged, and returns whether the log is to fail; called by the
     *     maintenance thread, maybe again in each scrub interval; must not wait for anything, nor use the log
     */
    public void onDamage(BiPredicate<Log, CorruptLogException> listener) {
        owner.onDamage(listener);
    }

    /**
     * Whether the disk has so little free space that appends which need more are refused.
     *
     * @return true until enough was freed
     */
    public boolean isLowOnSpace() {
        return reserve.isLow();
    }

    /**
     * The size of all open logs.
     *
     * @return bytes of batches
     */
    public long sizeBytes() {
        return logs.all().stream().mapToLong(Log::sizeBytes).sum();
    }

    /**
     * The logs whose folders are there, open or not.
     *
     * @return names, sorted
     * @throws StorageException when the folder cannot be read
     */
    public List<TopicPartition> existing() {
        try {
            return directories.existing();
        } catch (final IOException e) {
            throw failed("data folder cannot be listed", e);
        }
    }

    /**
     * The topic id that a log's folder states.
     *
     * @param tp names the log
     * @return empty when there is no such folder, or it states none
     * @throws StorageException when the folder cannot be read
     */
    public Optional<UUID> topicIdOf(TopicPartition tp) {
        try {
            return directories.topicIdOf(tp);
        } catch (final IOException e) {
            throw failed("topic id cannot be read: log=" + tp, e);
        }
    }

    /**
     * Reads the text that {@link #saveReplicaMetadata} stored. The log need not be open.
     *
     * @param tp names the log
     * @return empty when the file is missing or corrupt
     * @throws StorageException when the disk fails
     */
    public Optional<String> replicaMetadata(TopicPartition tp) {
        try {
            return ReplicaMetadataFile.read(fileSystem, directories.directoryOf(tp));
        } catch (final IOException e) {
            throw failed("replica metadata cannot be read: log=" + tp, e);
        }
    }

    /**
     * Stores a broker's description of a replica beside its log, atomically and durably. Does nothing when there is no
     * such log. Must not be called while the log is being opened.
     *
     * @param tp names the log
     * @param topicId of its topic
     * @param text lines that each end with a line feed
     * @throws StorageException when it may not be durable
     */
    public void saveReplicaMetadata(TopicPartition tp, UUID topicId, String text) {
        synchronized (maintenanceLock) {
            requireOpen();
            try {
                if (directories.isPresent(tp, topicId)) {
                    ReplicaMetadataFile.write(fileSystem, directories.directoryOf(tp), text);
                }
            } catch (final IOException e) {
                throw failed("replica metadata cannot be saved: log=" + tp, e);
            }
        }
    }

    /**
     * Changes how long records of a log are kept, from the next look on and until it is closed; nothing happens when it
     * is not open.
     *
     * @param tp names the log
     * @param age see {@link LogConfig#retentionAge()}
     * @param bytes see {@link LogConfig#retentionBytes()}
     */
    public void changeRetention(TopicPartition tp, Duration age, long bytes) {
        final Log log = logs.get(tp);
        if (log != null) {
            log.maintenance().retentionRules(new RetentionRules(age.toMillis(), bytes));
        }
    }

    /**
     * Closes a log; nothing happens when it is not open.
     *
     * @param tp names the log
     * @throws StorageException when not everything could be made durable; the log is closed nevertheless
     */
    public void closeLog(TopicPartition tp) {
        final Log log = logs.get(tp);
        if (log != null) {
            log.close();
        }
    }

    /**
     * Deletes a log, open or not. When this returns, the log is closed, no start will find it again, and a new one of
     * the same name may be opened. {@link #maintain()} gives the space back when the last lease on it was returned;
     * after a crash the next store does. Needs no free space. Waits for an append and for a cycle of maintenance
     * that is under way.
     *
     * @param tp names the log
     * @param topicId of its topic
     * @return false when there is no such log, or its folder belongs to another topic; nothing happens then
     * @throws IllegalStateException when the log is being opened
     * @throws StorageException when the log may come back
     */
    public boolean delete(TopicPartition tp, UUID topicId) {
        return takeAway(tp, topicId, LogRemoval.DELETED);
    }

    /**
     * Moves a log out of the way, open or not, for somebody to look at: its folder gets a name that ends with
     * {@code -stray}. Waits for an append and for a cycle of maintenance that are under way.
     *
     * @param tp names the log
     * @param topicId of its topic
     * @param isReplaced whether others have everything that was in it, and it is fetched again: of all such folders of
     *     a log only the one that reaches furthest is kept, and {@link #maintain()} gives back the space of the others
     * @return false when there is no such log, or its folder belongs to another topic; nothing happens then
     * @throws IllegalStateException when the log is being opened
     * @throws StorageException when the log may come back under its name
     */
    public boolean quarantine(TopicPartition tp, UUID topicId, boolean isReplaced) {
        return takeAway(tp, topicId, isReplaced ? LogRemoval.REPLACED : LogRemoval.STRAY);
    }

    /**
     * The former name of {@link #quarantine}.
     *
     * @deprecated use {@link #quarantine}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public boolean setAside(TopicPartition tp, UUID topicId, boolean isReplaced) {
        return quarantine(tp, topicId, isReplaced);
    }

    private boolean takeAway(TopicPartition tp, UUID topicId, String suffix) {
        requireOpen();
        if (!busy.add(tp)) {
            throw new IllegalStateException("log is being opened: log=" + tp + "; wait for that first");
        }
        try {
            synchronized (maintenanceLock) {
                return removal.takeAway(tp, topicId, logs.get(tp), suffix);
            }
        } catch (final IOException e) {
            throw failed("log cannot be taken away: log=" + tp, e);
        } finally {
            busy.remove(tp);
        }
    }

    /**
     * Deletes folders that were moved out of the way earlier.
     *
     * @param topicIds topics whose folders are to go
     * @return the number of folders; {@link #maintain()} gives their space back
     * @throws StorageException when the disk fails
     */
    public int deleteStrays(Set<UUID> topicIds) {
        requireOpen();
        try {
            return removal.deleteStrays(topicIds);
        } catch (final IOException e) {
            throw failed("strays cannot be deleted", e);
        }
    }

    /**
     * The number of folders of deleted logs that still take space.
     *
     * @return 0 when nothing waits for {@link #maintain()}
     */
    public int pendingRemovals() {
        return removal.pending();
    }

    /**
     * How much of the closed segments {@link #maintain()} has read again to find damage, see
     * {@link LogStoreConfig#scrubInterval()}.
     *
     * @return bytes since the store was opened; it grows by {@link #sizeBytes()} in each interval, about
     */
    public long scrubbedBytes() {
        return scrubber.bytes();
    }

    /**
     * The high watermark that was checkpointed last: a hint that may be old.
     *
     * @param tp names the log
     * @return an offset, 0 when there is none
     */
    public long checkpointedHighWatermark(TopicPartition tp) {
        return ledger.offsets().highWatermark(tp);
    }

    /**
     * Checkpoints high watermarks durably. Entries of other partitions stay as long as their folders are there.
     *
     * @param hws offsets by partition
     * @throws StorageException when they may not be durable
     */
    public void checkpointHighWatermarks(Map<TopicPartition, Long> hws) {
        checkpointHighWatermarks(() -> hws);
    }

    /**
     * The same with offsets that are read when no truncation can lower what is noted of them: whoever truncates a log
     * lowers its high watermark first, and a checkpoint under way does not bring the old one back.
     *
     * @param hws gives offsets by partition; called once, must not call this store
     * @throws StorageException when they may not be durable
     */
    public void checkpointHighWatermarks(Supplier<Map<TopicPartition, Long>> hws) {
        requireOpen();
        try {
            ledger.beginRun();
            ledger.offsets().writeHighWatermarks(hws, directories.existing());
        } catch (final IOException e) {
            throw failed("high watermarks cannot be checkpointed", e);
        }
    }

    /**
     * One duty cycle of the maintenance thread: preallocates ahead of the writers, forces and seals rolled segments,
     * advances recovery points, stores histories of epochs, deletes what need not be kept, deletes and cuts files whose
     * last lease was given back, and the folders of deleted logs, and checks a part of the closed segments again. A log
     * whose disk fails, or that is found to be damaged, is failed, the others go on. Blocks for forces; so not a thread
     * that others wait for.
     *
     * @return the number of things done
     */
    public int maintain() {
        synchronized (maintenanceLock) {
            clock.observe();
            return closed ? 0 : maintenance.run(logs, clock.nowMs());
        }
    }

    /**
     * Closes all logs, writes the recovery points, and last of all the marker of a clean stop, unless anything failed.
     * A second call does nothing.
     *
     * @throws StorageException when not everything could be made durable; everything is given back nevertheless
     */
    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        synchronized (maintenanceLock) {
            closeAll();
        }
    }

    private void closeAll() {
        StorageException problem = null;
        for (final Log log : logs.all()) {
            try {
                log.close();
            } catch (final StorageException e) {
                problem = e;
            }
        }
        try {
            dying.finish();
            clock.observe();
            ledger.close(directories.existing());
        } catch (final IOException e) {
            problem = failed("data folder cannot be closed cleanly", e);
        }
        try {
            lock.close();
        } catch (final IOException e) {
            problem = failed("lock cannot be given back", e);
        }
        if (problem != null) {
            throw problem;
        }
    }

    /**
     * Lets go of the folder as the end of the process would: nothing is forced, cut or noted, and the next start finds
     * a folder that was not cleanly stopped. The writers must have stopped. For tests and demonstrations of a crash
     * inside a process that lives on; after {@link #close} it does nothing.
     *
     * @throws StorageException when a file or the lock cannot be given back
     */
    public void abandon() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        ledger.spoil();
        try {
            for (final Log log : logs.all()) {
                log.abandon();
            }
            lock.close();
        } catch (final IOException e) {
            throw failed("data folder cannot be abandoned", e);
        }
    }
}
