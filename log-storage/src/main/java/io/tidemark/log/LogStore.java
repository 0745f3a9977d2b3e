package io.tidemark.log;

import io.tidemark.log.archive.LogArchive;
import io.tidemark.log.checkpoint.StoreFiles;
import io.tidemark.log.core.Archive;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.WindowsFileSystem;
import io.tidemark.log.io.internal.DirectoryOwnership;
import io.tidemark.log.io.internal.Disks;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.recovery.RecoveredLog;
import io.tidemark.log.replica.BrokerLife;
import io.tidemark.log.replica.ReplicaStore;
import io.tidemark.log.retention.RetentionRules;
import io.tidemark.log.runtime.JdkCaches;
import io.tidemark.log.segment.DeferredFileCleanup;
import io.tidemark.log.segment.DiskReserve;
import io.tidemark.log.segment.MappingCache;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.state.StoreContext;
import io.tidemark.log.store.ArchiveOpening;
import io.tidemark.log.store.DryRunFileSystem;
import io.tidemark.log.store.LogDirectories;
import io.tidemark.log.store.LogLoader;
import io.tidemark.log.store.LogRemoval;
import io.tidemark.log.store.LogUse;
import io.tidemark.log.store.OpenLogs;
import io.tidemark.log.store.OpenWriters;
import io.tidemark.log.store.ParallelTasks;
import io.tidemark.log.store.StoreBudgets;
import io.tidemark.log.store.StoreCleaner;
import io.tidemark.log.store.StoreCycles;
import io.tidemark.log.store.StoreListeners;
import io.tidemark.log.store.StoreLock;
import io.tidemark.log.store.StoreMaintenance;
import io.tidemark.log.store.StoreMemory;
import io.tidemark.log.store.StoreMetadata;
import io.tidemark.log.store.StoreRecovery;
import io.tidemark.log.store.StoreScrubber;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Mutex;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/**
 * A data directory that holds many logs, locked against other processes and other stores in this JVM. Unless
 * you use {@link #openShared}, it starts no thread: call {@link #maintain()} regularly to run retention, compaction and
 * checkpoints.
 *
 * <pre>{@code
 * try (LogStore store = LogStore.open(Path.of("data"), LogStoreConfig.defaults())) {
 *     TopicPartition partition = new TopicPartition("orders", 0);
 *     UUID topicId = store.topicIdOf(partition).orElseGet(UUID::randomUUID);
 *     Log log = store.openLog(partition, topicId, LogConfig.defaults());
 *     log.append("two pears".getBytes(UTF_8));
 *     store.maintain();
 * } // Flushes and closes all logs.
 * }</pre>
 *
 * <p><b>Threading.</b> Thread-safe, but only one thread at a time may call {@link #maintain()}. Different logs may be
 * opened and closed concurrently.
 *
 * <p><b>Errors.</b> A failed log does not affect the others. It prevents the clean shutdown marker from being written,
 * so the next start runs recovery.
 */
@SuppressWarnings("try") // A Mutex is only entered and left.
public final class LogStore implements AutoCloseable {

    private final FileSystem fileSystem;
    private final FileSystem disk;
    private final DirectoryOwnership lock;
    private final DeferredFileCleanup cleanup = new DeferredFileCleanup();
    private final LogDirectories directories;
    private final StoreMetadata storeMetadata;
    private final ReplicaStore replicas;
    private final LogLoader loader;
    private final DiskReserve reserve;
    private final LogRemoval removal;
    private final StoreScrubber scrubber;
    private final StoreMaintenance maintenance;
    private final StoreCycles cycles;
    private final LogRuntime runtime;
    private final StoreCleaner cleaner;
    private final StoreMemory memory;
    private final StoreClock clock;
    private final StoreListeners listeners;
    private final OpenLogs logs = new OpenLogs();
    private final Set<TopicPartition> busy = ConcurrentHashMap.newKeySet();

    /** The logs that are being opened with {@link LogConfig.Builder#restoreIfEmpty}. */
    final Set<TopicPartition> restoring = ConcurrentHashMap.newKeySet();

    /** Shared while a log is being opened, so that close can wait for that. */
    private final ReentrantReadWriteLock opening = new ReentrantReadWriteLock();

    /** Whether a thread has begun to release the directory. Guarded by {@code cycles}. */
    private boolean isReleased;

    /** What a store takes from its process. */
    record Host(
            FileSystem fileSystem,
            EpochClock epochClock,
            NanoClock nanoClock,
            LogRuntime runtime,
            StoreBudgets budgets) {}

    private LogStore(
            Path directory, LogStoreConfig config, StoreFileSystem fileSystem, Host host, DirectoryOwnership lock)
            throws IOException {

        this.fileSystem = fileSystem;
        this.disk = host.fileSystem();
        this.lock = lock;
        final MappingCache cache = host.budgets().cache(fileSystem.canMap(directory));
        this.reserve = new DiskReserve(fileSystem, directory, config.reserveOn(fileSystem, directory));
        final StoreFiles files = new StoreFiles(fileSystem, directory);
        final long checkpointNs = config.checkpointInterval().toNanos();
        this.storeMetadata =
                new StoreMetadata(fileSystem, directory, files, checkpointNs, host.epochClock(), host.nanoClock());
        this.directories = storeMetadata.directories();
        this.clock = storeMetadata.clock();
        final BrokerLife life = new BrokerLife(fileSystem, storeMetadata, directory, this::requireOpen);
        final OpenWriters writers = new OpenWriters(config, fileSystem);
        this.cleaner = new StoreCleaner(config);
        this.listeners = new StoreListeners(logs, storeMetadata, writers, config.bytesMax());
        final StoreContext context = new StoreContext(
                listeners,
                cleanup,
                reserve,
                clock,
                lock,
                config.checkpointInterval().toMillis(),
                host.budgets().builders());
        this.loader = new LogLoader(storeMetadata, cache, context, listeners);
        this.removal = new LogRemoval(storeMetadata, cleanup, host.nanoClock());
        this.scrubber = new StoreScrubber(config.scrubInterval(), host.budgets(), clock.nowMs());
        this.memory = new StoreMemory(cache, host.budgets(), directory);
        this.maintenance = new StoreMaintenance(context, writers, config, storeMetadata, removal, scrubber);
        this.runtime = host.runtime();
        this.cycles = new StoreCycles(
                logs,
                maintenance,
                cleaner,
                memory,
                reserve,
                new StoreCycles.Background(
                        runtime.scheduler(),
                        runtime.turns(),
                        () -> Disks.of(host.fileSystem(), directory),
                        listeners.failureListeners()));
        this.replicas =
                new ReplicaStore(life, storeMetadata, logs, cycles, maintenance, removal, this::remove, reserve);
    }

    /**
     * Opens or creates a data directory on the local file system.
     *
     * @param dir the directory; there is no default
     * @param config settings
     * @return the store
     * @throws StorageException if the directory is in use, cannot be written or is corrupt
     */
    public static LogStore open(Path dir, LogStoreConfig config) {
        return open(dir, config, new SystemFileSystem(), SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    /**
     * Opens or creates a data directory on the given file system.
     *
     * @param dir the directory
     * @param config settings
     * @param fileSystem the file system that holds it
     * @param epochClock wall clock; may be wrong, or jump
     * @param nanoClock monotonic clock; measures ages
     * @return the store
     * @throws StorageException if the directory is in use, cannot be written or is corrupt
     */
    public static LogStore open(
            Path dir, LogStoreConfig config, FileSystem fileSystem, EpochClock epochClock, NanoClock nanoClock) {
        Objects.requireNonNull(config, "config");
        Objects.requireNonNull(fileSystem, "fileSystem");
        Objects.requireNonNull(epochClock, "epochClock");
        Objects.requireNonNull(nanoClock, "nanoClock");
        return open(
                dir,
                config,
                new Host(fileSystem, epochClock, nanoClock, LogRuntime.shared(), new StoreBudgets(config)));
    }

    static LogStore open(Path dir, LogStoreConfig config, Host host) {
        Objects.requireNonNull(dir, "dir");
        final FileSystem files = WindowsFileSystem.adapt(host.fileSystem());
        final DirectoryOwnership lock = StoreLock.take(files, dir);
        try {
            final LogStore store =
                    new LogStore(dir, config, new StoreFileSystem(files, LogFile.RESERVE.in(dir), lock), host, lock);
            store.removal.cleanUpAtStartup();
            return store;
        } catch (final IOException | StorageException e) {
            throw StoreLock.giveBack(lock, dir, e);
        } catch (final RuntimeException | Error e) {
            StoreLock.release(lock, e);
            throw e;
        }
    }

    /**
     * Opens a data directory with all writes discarded, to preview {@link #recoverAll}. The directory is locked as
     * usual.
     *
     * @param dir the directory, which exists
     * @return the store, to be ended by {@link #abandon}
     * @throws StorageException if the directory is in use, missing or corrupt
     */
    public static LogStore openDryRun(Path dir) {
        return open(
                dir,
                LogStoreConfig.defaults(),
                new DryRunFileSystem(WindowsFileSystem.adapt(new SystemFileSystem())),
                SystemEpochClock.INSTANCE,
                SystemNanoClock.INSTANCE);
    }

    private void requireOpen() {
        cycles.requireOpen();
    }

    /**
     * Opens or creates a named log that behaves like one from {@link Log#openShared(Path, LogConfig)}: any thread may
     * append, and it has {@linkplain Log#positions() positions}. From the first call on, the threads of the store's
     * {@link LogRuntime} run {@link #maintain()}. While the log is closed, its directory may be restored, moved or
     * removed. A removed log starts again at offset 0, with a warning.
     *
     * @param name a valid topic name; the log is partition 0 of that topic
     * @param config settings; the log keeps the {@linkplain LogConfig stored ones} that this does not set
     * @return the log, which its own {@code close} or the store's closes
     * @throws IllegalStateException if it is open
     * @throws CorruptLogException if flushed records are corrupt or missing; see {@link Log#salvage}
     * @throws StorageException if an I/O error occurs
     */
    public Log openShared(String name, LogConfig config) {
        final TopicPartition tp = new TopicPartition(name, 0);
        return RemoteLog.restoreAndOpen(this, tp, config, () -> openStandalone(tp, config, LogUse.NAMED));
    }

    /** Opens or creates a log with positions. Records without a topic id become part of a new topic. */
    Log openStandalone(TopicPartition tp, LogConfig config, boolean isShared) {
        return openStandalone(tp, config, isShared ? LogUse.SHARED : LogUse.SINGLE_WRITER);
    }

    private Log openStandalone(TopicPartition tp, LogConfig config, LogUse use) {
        final Log log = handleOf(load(tp, null, config, use, () -> Long.MAX_VALUE));
        try {
            // Named logs share the files, so that even small ones can afford all of them.
            reserve.files().keep(use == LogUse.NAMED ? Long.MAX_VALUE : log.sizeBytes(), reserve.diskBytes());
            log.openPositions();
            if (use.isShared()) {
                cycles.runInBackground();
            }
            return log;
        } catch (final RuntimeException | Error e) {
            closeAfter(e, log.core());
            throw e;
        }
    }

    /** Opens a standalone log for an {@link ArchiveAdmin}. It does not contact its archive by itself. */
    OpenLog openIdle(TopicPartition tp, LogConfig config) {
        return load(tp, null, config, LogUse.ARCHIVE_ADMIN, () -> Long.MAX_VALUE);
    }

    private Log handleOf(OpenLog log) {
        return (Log) log.handle(open -> new Log(open, this));
    }

    void onFailure(OpenLog log, Consumer<StorageException> listener) {
        listeners.failureListeners().add(log, listener);
        log.owners().status().changed().set();
    }

    StoreCycles cycles() {
        return cycles;
    }

    /** Returns the file system for files outside the store. */
    FileSystem disk() {
        return disk;
    }

    FileSystem fileSystem() {
        return fileSystem;
    }

    Path directoryOf(TopicPartition tp) {
        return directories.directoryOf(tp);
    }

    boolean isOpen(TopicPartition tp) {
        return logs.get(tp) != null;
    }

    UUID newId() {
        return fileSystem.newId();
    }

    /** Durably lists a feature, before its first file is written. */
    void recordFeature(LogFeature feature) throws IOException {
        storeMetadata.recordFeature(feature);
    }

    /**
     * Returns the methods that only a broker needs. They are not API.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Javadoc allows the tag on a method.
    public ReplicaStore replicas() {
        return replicas;
    }

    /**
     * Returns whether the previous shutdown was clean.
     *
     * @return false for a new directory
     */
    public boolean wasCleanlyStopped() {
        return storeMetadata.wasCleanlyStopped();
    }

    /**
     * Opens or creates a log in which all records are subject to retention.
     *
     * @param tp the partition
     * @param topicId the topic id
     * @param config settings
     * @return the log; {@link #closeLog} or its own {@code close} closes it
     * @throws IllegalStateException if it is open
     * @throws CorruptLogException if flushed records are corrupt or missing; see {@link Log#salvage}
     * @throws StorageException if an I/O error occurs
     * @see #openLog(TopicPartition, UUID, LogConfig, LongSupplier)
     */
    public Log openLog(TopicPartition tp, UUID topicId, LogConfig config) {
        return openLog(tp, topicId, config, () -> Long.MAX_VALUE);
    }

    /**
     * Opens or creates a log. A directory with the same name but another topic id is kept and renamed with the suffix
     * {@code -stray}.
     *
     * @param tp the partition
     * @param topicId the topic id
     * @param config settings; the log keeps the {@linkplain LogConfig stored ones} that this does not set
     * @param retentionLimit records at or above this offset must not be deleted: the high watermark of a replicated
     *     log; called by any thread; negative to keep all records
     * @return the log; {@link #closeLog} or its own {@code close} closes it
     * @throws IllegalStateException if it is open
     * @throws CorruptLogException if flushed records are corrupt or missing; see {@link Log#salvage}
     * @throws StorageException if an I/O error occurs
     */
    public Log openLog(TopicPartition tp, UUID topicId, LogConfig config, LongSupplier retentionLimit) {
        return handleOf(load(tp, topicId, config, LogUse.PARTITION, retentionLimit));
    }

    /**
     * Like {@link #openLog(TopicPartition, UUID, LogConfig, LongSupplier)}, for a log whose settings are kept
     * elsewhere, as a broker's are. The configuration applies as given, also in {@link #reconfigure}, and is not
     * stored.
     */
    public Log openReplica(TopicPartition tp, UUID topicId, LogConfig config, LongSupplier retentionLimit) {
        return handleOf(load(tp, topicId, config, LogUse.REPLICA, retentionLimit));
    }

    /**
     * Opens a log while no other thread opens or removes it, or closes the store.
     *
     * @param topicId null for a standalone log, which keeps its stored id or gets a new one
     */
    private OpenLog load(
            TopicPartition tp, @Nullable UUID topicId, LogConfig config, LogUse use, LongSupplier retentionLimit) {
        Objects.requireNonNull(tp, "tp");
        Objects.requireNonNull(config, "config");
        Objects.requireNonNull(retentionLimit, "retentionLimit");
        return withClosedLog(tp, () -> {
            final UUID id = use.isStandalone()
                    ? topicIdOf(tp).orElseGet(() -> assignTopicId(tp, use))
                    : Objects.requireNonNull(topicId, "topicId");
            return register(loader.open(tp, id, config, use, retentionLimit), id, use);
        });
    }

    /** Runs a step while nothing else can open or remove the log, or close the store. */
    private <T> T withClosedLog(TopicPartition tp, LogDirectories.Step<T> step) {
        requireOpen();
        Headroom.requireStack();
        if (!busy.add(tp)) {
            throw new IllegalStateException("log is being opened: log=" + tp + "; open it once");
        }
        opening.readLock().lock();
        try {
            requireOpen();
            if (logs.get(tp) != null) {
                throw new IllegalStateException("log is open: log=" + tp + "; close it first");
            }
            try (Mutex unusedName = directories.lockOf(tp).enter()) {
                return step.run();
            }
        } catch (final IOException e) {
            throw directories.failed("log cannot be opened: log=" + tp, e);
        } finally {
            opening.readLock().unlock();
            busy.remove(tp);
        }
    }

    private UUID assignTopicId(TopicPartition tp, LogUse use) {
        return directories.call("topic id cannot be written: log=" + tp, () -> loader.assignTopicId(tp, use));
    }

    private OpenLog register(OpenLog log, UUID topicId, LogUse use) throws IOException {
        try {
            log.active().fileCheck().begin();
            ArchiveOpening.open(log, topicId, use, runtime.archiveThreads());
        } catch (final IOException | RuntimeException e) {
            storeMetadata.logOpened(log);
            closeAfter(e, log);
            throw e;
        }
        logs.add(log);
        storeMetadata.logOpened(log);
        listeners.sizeLimit().invalidate();
        return log;
    }

    private static void closeAfter(Throwable failure, OpenLog log) {
        try {
            log.close();
        } catch (final StorageException suppressed) {
            failure.addSuppressed(suppressed);
        }
    }

    /**
     * Recovers, in parallel, all unopened logs that were not closed cleanly or have lost files since, so that they open
     * quickly later. Blocks until all are done.
     *
     * <p>In the directory of a broker that was killed, a log is fsynced only by its next flush or by {@link #close()}.
     *
     * @param config settings of the logs; their stored settings do not change, and retention deletes nothing
     * @param executor runs a task for each log; as many logs are recovered at once as it has threads
     * @param listener is notified of each log
     * @return the number of logs that could not be recovered, and were left as they were
     * @throws StorageException if the directory cannot be listed
     */
    public int recoverAll(LogConfig config, Executor executor, RecoveryListener listener) {
        Objects.requireNonNull(config, "config");
        Objects.requireNonNull(executor, "executor");
        Objects.requireNonNull(listener, "listener");
        requireOpen();
        final List<TopicPartition> unclean = new ArrayList<>(existing());
        unclean.removeIf(partition ->
                isOpen(partition) || loader.isRecovered(partition) || !storeMetadata.needsRecovery(partition));
        return new StoreRecovery(
                        this::topicIdOf,
                        (tp, id) -> withClosedLog(tp, () -> recover(tp, id, config)),
                        listener,
                        unclean.size())
                .run(unclean, executor);
    }

    private StoreRecovery.Outcome recover(TopicPartition tp, UUID topicId, LogConfig config) throws IOException {
        final RecoveredLog kept = loader.recoverAndKeep(tp, topicId, config);
        return kept == null
                ? openAndClose(tp, topicId, config)
                : new StoreRecovery.Outcome(kept.report(), kept.view().endOffset());
    }

    private StoreRecovery.Outcome openAndClose(TopicPartition tp, UUID topicId, LogConfig config) throws IOException {
        final OpenLog log = loader.open(tp, topicId, config, LogUse.RECOVERY, () -> Log.NO_OFFSET);
        register(log, topicId, LogUse.RECOVERY).close();
        return new StoreRecovery.Outcome(log.recoveryReport(), log.view().endOffset());
    }

    /**
     * Sets the listener notified when a log needs {@link Log#doOwnerWork()}. Without one, the next append does that
     * work.
     *
     * @param listener called by the maintenance thread; may hand the log to its owner, and must not wait for it
     */
    public void onOwnerWork(Consumer<Log> listener) {
        Objects.requireNonNull(listener, "listener");
        listeners.onOwnerWork(log -> listener.accept(handleOf(log)));
    }

    /**
     * Sets the listener that decides whether a log fails when {@link #maintain()} finds corruption. By default a
     * replica fails, and any other log stays usable and logs an error, unless one of its segments has disappeared.
     *
     * @param listener returns true to fail the log; called by the maintenance thread, possibly repeatedly;
     *     must not block or use the log
     */
    public void onCorruption(BiPredicate<Log, CorruptLogException> listener) {
        Objects.requireNonNull(listener, "listener");
        listeners.onCorruption((log, corruption) -> listener.test(handleOf(log), corruption));
    }

    /** Returns whether appends that need more disk space are being rejected because free space is low. */
    public boolean isLowOnSpace() {
        return reserve.isLow();
    }

    /**
     * Returns the size of all open logs.
     *
     * @return bytes of batches
     */
    public long sizeBytes() {
        return logs.all().stream().mapToLong(OpenLog::sizeBytes).sum();
    }

    /**
     * Lists the logs on disk, whether open or not.
     *
     * @return names, sorted
     * @throws StorageException if the directory cannot be read
     */
    public List<TopicPartition> existing() {
        return directories.call("data directory cannot be listed", directories::existing);
    }

    /**
     * Returns a log's stored topic id, or empty if the log or its id is missing.
     *
     * @throws StorageException if the directory cannot be read
     */
    public Optional<UUID> topicIdOf(TopicPartition tp) {
        return directories.call("topic id cannot be read: log=" + tp, () -> directories.topicIdOf(tp));
    }

    /**
     * Changes a log's retention from the next retention check until the log is closed. Has no effect if it is not open.
     *
     * @param tp the partition
     * @param age see {@link LogConfig#retentionAge()}
     * @param bytes see {@link LogConfig#retentionBytes()}
     */
    public void changeRetention(TopicPartition tp, Duration age, long bytes) {
        if (age.isNegative() || bytes < 0) {
            throw new IllegalArgumentException("retention is negative: log=" + tp + ", age=" + age + ", bytes=" + bytes
                    + "; for no limit use LogConfig.FOREVER and LogConfig.UNLIMITED");
        }
        final OpenLog log = logs.get(tp);
        if (log != null) {
            log.owners().settings().changeRetention(new RetentionRules(TimeUnit.MILLISECONDS.convert(age), bytes));
        }
    }

    /**
     * Changes the settings of an open log. Has no effect if it is not open. Sizes apply from the next segment. The
     * index settings, {@code durability} and {@code timestampDifferenceMax} keep the values that the log was opened
     * with, and so does the size limit for appended batches.
     *
     * <p>A {@linkplain LogConfig stored setting} changes only if the configuration sets it, and the call then blocks
     * until it is durable. For a log from {@link #openReplica}, all settings apply as given, without blocking.
     *
     * @throws StorageException if the settings cannot be stored; the log has then failed
     */
    public void reconfigure(TopicPartition tp, LogConfig config) {
        Objects.requireNonNull(config, "config");
        final OpenLog log = logs.get(tp);
        if (log != null) {
            log.storedSettings().reconfigure(config);
            Optional.ofNullable(log.archive()).ifPresent(Archive::wake);
            listeners.sizeLimit().invalidate();
        }
    }

    /**
     * Closes a log; has no effect if it is not open.
     *
     * @param tp the partition
     * @throws StorageException if not everything could be made durable; the log is closed nevertheless
     */
    public void closeLog(TopicPartition tp) {
        Headroom.requireStack();
        final OpenLog log = logs.get(tp);
        if (log != null) {
            handleOf(log).closeLog();
        }
    }

    /**
     * Durably deletes a log, closing it if necessary. A new log of the same name can be opened immediately. {@link
     * #maintain()} reclaims the space after the last lease is released, or after a restart. Needs no free space. Waits
     * for any append or maintenance cycle in progress.
     *
     * @param tp the partition
     * @param topicId the topic id
     * @return false when there is no such log, or its directory belongs to another topic; nothing is changed
     * @throws IllegalStateException if the log is being opened
     * @throws StorageException if the log may reappear after a crash
     */
    public boolean delete(TopicPartition tp, UUID topicId) {
        return remove(tp, topicId, LogRemoval.DELETED);
    }

    private boolean remove(TopicPartition tp, UUID topicId, String suffix) {
        Objects.requireNonNull(topicId, "topicId");
        requireOpen();
        Headroom.requireStack();
        if (!busy.add(tp)) {
            throw new IllegalStateException("log is being opened: log=" + tp + "; wait for that first");
        }
        try {
            try (Mutex unused = cycles.lock().enter()) {
                requireOpen();
                try (Mutex unusedName = directories.lockOf(tp).enter()) {
                    loader.discard(tp, topicId);
                    return removal.remove(tp, topicId, logs.get(tp), suffix);
                }
            }
        } catch (final IOException e) {
            throw directories.failed("log cannot be removed: log=" + tp, e);
        } finally {
            busy.remove(tp);
        }
    }

    /** Returns the number of deleted logs whose directories {@link #maintain()} has not yet removed. */
    public int pendingRemovals() {
        return removal.pending();
    }

    /**
     * Returns the bytes checked for corruption since the store was opened. The value grows by about {@link
     * #sizeBytes()} per {@link LogStoreConfig#scrubInterval()}.
     */
    public long scrubbedBytes() {
        return scrubber.bytes();
    }

    /** Returns the heap use that grows with the data. Does not wait for the disk, and also works after closing. */
    public LogStoreMemory memory() {
        return memory.use(cleaner.reservedBytes());
    }

    /**
     * Runs one maintenance cycle: preallocates space, flushes logs that are due, seals segments, checkpoints recovery
     * points and epochs, applies retention, runs a step of compaction, cleans up unleased files and deleted logs, and
     * scrubs part of the closed segments. An I/O error or corruption fails only the affected log. Blocks on fsync, so
     * do not call it from a latency-sensitive thread.
     *
     * @return the number of work items completed
     */
    public int maintain() {
        Headroom.requireStack();
        listeners.failureListeners().run();
        return cycles.run();
    }

    /**
     * Closes all logs, writes the recovery points, and last of all the clean shutdown marker, unless anything failed.
     * Idempotent: every call returns only when the directory is free, even if the thread is interrupted.
     *
     * @throws StorageException if not everything could be made durable; everything is released nevertheless
     */
    @Override
    public void close() {
        release(() -> closeAll(null));
    }

    /**
     * Like {@link #close}, but closes the logs of partitions in parallel, so that their fsyncs overlap.
     *
     * @param executor must run every task that it accepts
     * @throws StorageException as {@link #close} does
     */
    public void closeOn(Executor executor) {
        Objects.requireNonNull(executor, "executor");
        release(() -> closeAll(executor));
    }

    /** The first thread to get the lock does the work, so a listener never waits for a close that waits for it. */
    private void release(Runnable work) {
        Headroom.requireStack();
        cycles.close();
        awaitOpenings();
        try {
            try (Mutex unused = cycles.lock().enter()) {
                try (Closeable unusedFile = lock) {
                    if (!isReleased) {
                        isReleased = true;
                        memory.close();
                        work.run();
                    }
                } catch (final IOException e) {
                    throw directories.failed("lock cannot be released", e);
                }
            }
        } finally {
            cycles.stopBackground();
            JdkCaches.release();
        }
    }

    /** Waits for the logs that are being opened, unless the caller is a callback of one. */
    @SuppressWarnings("LockNotBeforeTry")
    private void awaitOpenings() {
        if (opening.getReadHoldCount() == 0) {
            opening.writeLock().lock();
            opening.writeLock().unlock();
        }
    }

    private void closeAll(@Nullable Executor executor) {
        cleaner.stop(true);
        LogArchive.finish(logs.all().stream().map(OpenLog::archive).toList());
        final AtomicReference<@Nullable StorageException> logProblem = new AtomicReference<>();
        final Consumer<OpenLog> close = log -> {
            try {
                handleOf(log).closeLog();
            } catch (final StorageException e) {
                logProblem.set(e);
            }
        };
        if (executor != null) {
            // The close of a shared log may need the maintenance lock, which this thread holds.
            ParallelTasks.run(logs.all().stream().filter(log -> !log.isShared()).toList(), executor, close);
        }
        logs.all().forEach(close);
        ParallelTasks.run(loader.kept(), executor == null ? Runnable::run : executor, kept -> {
            try {
                directories.call(
                        "log cannot be closed: log=" + kept.partition(),
                        () -> openAndClose(kept.partition(), kept.topicId(), kept.config()));
            } catch (final StorageException e) {
                // Its records are not known to be on the disk.
                storeMetadata.markUnclean();
                logProblem.set(e);
            }
        });
        StorageException problem = logProblem.get();
        try {
            // The logs have reported a lost data directory, and nothing may be written to it.
            if (!lock.hasEnded()) {
                cleanup.finish();
                clock.observe();
                // The recovery point of a log that lost its directory stays, as evidence for the next open.
                final Set<TopicPartition> known = new LinkedHashSet<>(directories.existing());
                known.addAll(listeners.failedLogs());
                storeMetadata.close(List.copyOf(known));
            }
        } catch (final IOException e) {
            problem = directories.failed("data directory cannot be closed cleanly", e);
        }
        if (problem != null) {
            throw problem;
        }
    }

    /**
     * Releases the directory without flushing or writing anything, so that the next start sees an unclean shutdown.
     * Simulates a process crash for tests and demos. Writers must have stopped. Waits for a maintenance cycle or a
     * {@link #close} in progress, and has no effect after a close.
     *
     * @throws StorageException if a file or the lock cannot be released
     */
    public void abandon() {
        release(this::abandonAll);
    }

    private void abandonAll() {
        storeMetadata.markUnclean();
        IOException problem = null;
        for (final OpenLog log : logs.all()) {
            try {
                log.abandon();
            } catch (final IOException e) {
                problem = e;
            }
        }
        loader.kept().forEach(kept -> loader.discard(kept.partition(), kept.topicId()));
        cleaner.stop(false);
        if (problem != null) {
            throw directories.failed("data directory cannot be abandoned", problem);
        }
    }
}
