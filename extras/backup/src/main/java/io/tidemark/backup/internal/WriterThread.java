package io.tidemark.backup.internal;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One instance of a continuous backup. Once an interval, it makes a point if it is the writer. Otherwise it reads the
 * last point, and takes over if the journal's lease has ended. The archive fences a writer that was replaced, so the
 * lease only keeps the instances from replacing each other. Only its thread writes the fields.
 */
public final class WriterThread {
    private static final Logger LOG = LoggerFactory.getLogger(WriterThread.class);
    private static final long CLOSE_WAIT_MS = 10_000;
    private static final long RETRY_NS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long WARNING_INTERVAL_NS = TimeUnit.MINUTES.toNanos(10);

    private final Client client;
    private final WriterSettings settings;
    private final BackupStore store;
    private final Runner runner = new Runner("tidemark-backup", Runner.DETACHED);
    private final Thread thread = runner.newThread(this::run, this::cleanUp);
    private final CountDownLatch closing = new CountDownLatch(1);
    private volatile @Nullable Writer writer;
    private volatile long ageFromMs;
    private boolean hasSeenStore;
    private boolean mustCopyAgain;
    private long retryNs = RETRY_NS_MIN;
    private boolean hasWarned;
    private long warnedNs;
    private List<Gap> reportedGaps = List.of();

    private WriterThread(Client client, WriterSettings settings) {
        this.client = client;
        this.settings = settings;
        this.store = BackupStore.open(settings.location());
        this.ageFromMs = settings.nowMs();
        this.mustCopyAgain = settings.copiesAgain();
    }

    public static WriterThread start(Client client, WriterSettings settings) {
        // Rejects an unsuitable client here, and not once an interval.
        new Leaders(client).close();
        final WriterThread instance = new WriterThread(client, settings);
        instance.thread.start();
        return instance;
    }

    public Duration age() {
        return Duration.ofMillis(Math.max(0, settings.nowMs() - ageFromMs));
    }

    public boolean isWriter() {
        return writer != null;
    }

    private void run() {
        try {
            long nextNs;
            do {
                nextNs = attempt();
            } while (!closing.await(nextNs - System.nanoTime(), TimeUnit.NANOSECONDS));
        } catch (InterruptedException | ClientClosedException e) {
            if (closing.getCount() > 0) {
                LOG.warn("the backup has stopped: location={}, cause={}", settings.location(), e.toString());
            }
        }
    }

    /** Takes a step, and returns the {@link System#nanoTime} of the next. */
    private long attempt() throws InterruptedException {
        final long intervalNs = settings.interval().toNanos();
        final long nextNs = System.nanoTime() + intervalNs;
        try {
            runner.step();
            step(nextNs);
            retryNs = RETRY_NS_MIN;
            return nextNs;
        } catch (ClientClosedException e) {
            throw e;
        } catch (WriterFencedException e) {
            LOG.info("another writer has taken the backup over: location={}", settings.location());
            closeWriter();
            return System.nanoTime() + intervalNs;
        } catch (RuntimeException | Error e) {
            if (closing.getCount() > 0) {
                onFailure(e);
            }
            retryNs = Math.min(2 * retryNs, Math.min(intervalNs, WARNING_INTERVAL_NS));
            return System.nanoTime() + retryNs;
        }
    }

    private void step(long nextNs) throws InterruptedException {
        final Writer current = writer == null ? takeOverIfFree() : writer;
        if (current != null) {
            final BackupDescription description = current.round(nextNs);
            ageFromMs = current.ageFromMs();
            report(description);
            current.renew(nextNs);
        }
    }

    private @Nullable Writer takeOverIfFree() throws InterruptedException {
        final String clusterId = client.admin().describeCluster().clusterId();
        store.register(clusterId, !hasSeenStore);
        hasSeenStore = true;
        if (store.hasJournal(clusterId)) {
            try (JournalReader reader = new JournalReader(store, clusterId)) {
                final Point last = reader.last(true);
                ageFromMs = last == null ? ageFromMs : last.ageFromMs();
                if (Journal.isLeased(reader.summary(), settings.nowMs())) {
                    return null;
                }
            }
        }
        final Writer opened = Writer.takeOver(client, store, clusterId, settings);
        writer = opened;
        LOG.info("this instance writes the backup: location={}, cluster={}", settings.location(), clusterId);
        if (mustCopyAgain) {
            opened.copyAgain();
            mustCopyAgain = false;
        }
        return opened;
    }

    private void onFailure(Throwable failure) {
        // During an outage of the store or the cluster, the writer keeps what it has copied since its last point.
        final boolean isOutage = failure instanceof TidemarkException
                || failure instanceof BackupException
                || failure instanceof RemoteStoreException;
        final Writer current = writer;
        if (!isOutage || (current != null && current.hasLostJournal())) {
            closeWriter();
        }
        final Throwable shown =
                failure instanceof StorageException ofLog ? StoreErrors.explained(ofLog, settings) : failure;
        warn("the backup has failed, and tries again", shown instanceof BackupException ? shown.getMessage() : shown);
    }

    private void report(BackupDescription description) {
        description.gaps().stream()
                .filter(gap -> !reportedGaps.contains(gap))
                .findFirst()
                .ifPresent(gap -> LOG.info(
                        "the backup lacks records, and 'tidemark backup describe' lists all such ranges: partition={},"
                                + " fromOffset={}, toOffset={}, cause={}",
                        gap.partition(),
                        gap.fromOffset(),
                        gap.toOffset(),
                        gap.cause()));
        reportedGaps = description.gaps();
        // A transaction or a failover that spans a few rounds is ordinary.
        if (age().toMillis() > settings.leaseMs() && !description.behind().isEmpty()) {
            final Behind first = description.behind().get(0);
            warn(
                    "the backup is behind",
                    (first.partition() == null ? "groups" : first.partition()) + ": " + first.reason());
        } else if (hasWarned && description.behind().isEmpty()) {
            hasWarned = false;
            LOG.info("the backup is up to date again: location={}", settings.location());
        }
    }

    private void warn(String what, @Nullable Object cause) {
        if (!hasWarned || System.nanoTime() - warnedNs > WARNING_INTERVAL_NS) {
            hasWarned = true;
            warnedNs = System.nanoTime();
            LOG.warn(
                    "{}: location={}, ageSeconds={}, cause={}",
                    what,
                    settings.location(),
                    age().toSeconds(),
                    LogText.escapeWhole(String.valueOf(cause)));
        }
    }

    private void closeWriter() {
        final Writer current = writer;
        writer = null;
        if (current != null) {
            current.close();
        }
    }

    private void cleanUp() {
        var unused = Thread.interrupted();
        if (runner.failure() != null) {
            LOG.error("the backup has stopped: location={}; start it again", settings.location(), runner.failure());
        }
        try (store) {
            closeWriter();
        }
    }

    /** Thread-safe. */
    public synchronized void close() {
        if (closing.getCount() > 0) {
            closing.countDown();
            thread.interrupt();
        }
        try {
            if (!thread.equals(Thread.currentThread())) {
                thread.join(CLOSE_WAIT_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
