package io.tidemark.log;

import io.tidemark.log.archive.ArchiveThreads;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.runtime.Scheduler;
import io.tidemark.log.runtime.Turns;
import io.tidemark.log.store.StoreBudgets;
import java.nio.file.Path;
import java.util.Objects;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

/**
 * The threads and memory budgets that logs share. {@link Log#open(Path)} uses one default runtime for the process.
 * Create another to give some logs other limits, or threads of their own:
 *
 * <pre>{@code
 * LogRuntime tenants = new LogRuntime(LogStoreConfig.builder().indexMemoryBytes(4 << 20).build());
 * try (Log log = tenants.open(Path.of("tenant-7"), LogConfig.defaults())) {
 *     log.append("two pears".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p>Its daemon threads start with the first log and end with the last, so it needs no closing. It has two while its
 * logs are idle, and adds some while they block. One log's fsync, callback or compaction does not delay the flushes of
 * another. Thread-safe.
 *
 * <p><b>Added threads</b> end after about a second without work. For each disk, the runtime uses up to 8 for
 * maintenance, 8 for the callbacks of {@link Log#onFailure}, 128 for the fsyncs of {@link Log#whenDurable} and 128 for
 * background fsyncs. A callback that blocks keeps one thread for its log.
 *
 * <p><b>The threads of archives</b> start on demand, and end after 0.1 s without work. For each bucket or disk, 8 logs
 * upload at a time, or 12 while they close, and 2 are audited. Their requests use up to 16 threads for uploads and 16
 * for downloads. All object stores together use at most 134 threads. One that hangs delays only its own logs, unless
 * about 16 hang at once.
 *
 * <p><b>Compaction</b> runs for at most two logs at a time, and at most one on each disk, in the order in which they
 * became due. {@link Log#compact()} waits for its turn. Compaction inside the application's own {@code maintain()}
 * calls does not count.
 *
 * <p><b>An idle log</b> is flushed after 30 s without an append, and closes the file and mapping of its active segment.
 * If more than 16 active segments are open, the first logs do so after only 3 s. While more than {@code writersMax} are
 * open, logs do so after 1 s. Maintenance checks an idle log once per {@code retentionInterval}.
 *
 * <p>A store from {@code LogStore.open} has memory limits of its own.
 */
public final class LogRuntime {
    private final LogStoreConfig config;
    private final StoreBudgets budgets;
    private final Scheduler scheduler = new Scheduler();
    private final ArchiveThreads archiveThreads = new ArchiveThreads(scheduler);
    private final Turns turns = new Turns();

    /** Created on first use. */
    private static final class Default {
        static final LogRuntime RUNTIME = new LogRuntime(LogStoreConfig.defaults());
    }

    /**
     * Creates a runtime, without starting a thread.
     *
     * @param config {@code mappingsMax}, {@code writersMax}, {@code indexMemoryBytes} and {@code segmentMemoryBytes}
     *     limit all its logs together, and {@code cleanerMemoryBytes} each of at most two compactions. The other
     *     settings apply to each directory.
     */
    public LogRuntime(LogStoreConfig config) {
        this.config = Objects.requireNonNull(config, "config");
        budgets = new StoreBudgets(config);
    }

    static LogRuntime shared() {
        return Default.RUNTIME;
    }

    /** Like {@link Log#openShared(Path, LogConfig)}, in this runtime. */
    public Log open(Path dir, LogConfig logConfig) {
        return StandaloneLogs.open(this, dir, logConfig, config, true);
    }

    /** Like {@link LogStore#open(Path, LogStoreConfig)}, in this runtime; see {@link LogStore#openShared}. */
    public LogStore openStore(Path dir) {
        return openStore(dir, config);
    }

    /** A store with other limits than the runtime's has budgets of its own. */
    LogStore openStore(Path dir, LogStoreConfig storeConfig) {
        final StoreBudgets used = budgets.matches(storeConfig) ? budgets : new StoreBudgets(storeConfig);
        return LogStore.open(
                dir,
                storeConfig,
                new LogStore.Host(
                        new SystemFileSystem(), SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE, this, used));
    }

    Scheduler scheduler() {
        return scheduler;
    }

    ArchiveThreads archiveThreads() {
        return archiveThreads;
    }

    Turns turns() {
        return turns;
    }
}
