package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.StoreErrors;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.backup.internal.write.CloseTimes.Limit;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClusterBinding;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Signal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One instance of a continuous backup. Once an interval, it makes a point if it is the writer. Otherwise it reads the
 * last point, and takes over if the journal's lease has ended. A flush and the close bring that step forward. The
 * archive fences a writer that was replaced, so the lease only keeps the instances from replacing each other. Only its
 * thread writes the fields.
 */
public final class WriterThread {
    private static final Logger LOG = LoggerFactory.getLogger(WriterThread.class);
    private static final long RETRY_NS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NS_MIN = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_NS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final long CLOSE_POLL_NS = TimeUnit.MILLISECONDS.toNanos(5);

    /** New copies get this long after each round. Constant flushes would otherwise keep the journal from expiring. */
    private static final long RENEWAL_NS_MIN = TimeUnit.SECONDS.toNanos(1);

    private final Client client;
    private final ClusterBinding binding;
    private final WriterSettings settings;
    private final BackupStore store;
    private final Age age;
    private final LeaseWatch lease;
    private final WriterReports reports;
    private final Runner runner = new Runner("tidemark-backup", Runner.DETACHED);
    private final Thread thread = runner.newThread(this::run, this::cleanUp);
    private final Flushes flushes = new Flushes();
    private final Flushes.Request lastPoint = new Flushes.Request();
    private final CloseTimes closing = new CloseTimes();
    private final Signal wakeUp = new Signal();
    private volatile @Nullable Writer writer;
    /** Whether the last look at the store has found the lease of another instance. */
    private volatile boolean isStandby;

    private volatile @Nullable String refusal;
    private volatile boolean hasLastPoint;
    /** Guarded by this. */
    private boolean isCleaningUp;

    private boolean mustTakeOver;
    private boolean mustCopyAgain;
    private long retryNs = RETRY_NS_MIN;
    /** The time of the last point that a look at the store has found. */
    private long seenPointMs;
    /** When the current writer took over, or made its last point. */
    private long progressNs;

    private WriterThread(Client client, WriterSettings settings, boolean takesOver) {
        // Rejects an unsuitable client here, and not once an interval.
        try (BatchReader reader = Leaders.openReader(client, IsolationLevel.READ_UNCOMMITTED)) {
            this.binding = reader.context().agent().cluster();
        }
        this.client = client;
        this.settings = settings;
        this.store = BackupStore.open(settings.location());
        this.age = new Age(settings.clock());
        this.lease = new LeaseWatch(settings.clock());
        this.reports = new WriterReports(settings, age);
        this.mustTakeOver = takesOver;
        this.mustCopyAgain = settings.copiesAgain();
    }

    public static WriterThread start(Client client, WriterSettings settings) {
        return new WriterThread(client, settings, false).started();
    }

    /** Like {@link #start}, but disregards the lease until this instance has become the writer. */
    public static WriterThread startAsWriter(Client client, WriterSettings settings) {
        return new WriterThread(client, settings, true).started();
    }

    private WriterThread started() {
        thread.start();
        return this;
    }

    public Duration age() {
        return age.get();
    }

    public boolean isWriter() {
        return writer != null;
    }

    public Optional<String> refusal() {
        return Optional.ofNullable(refusal);
    }

    /** See {@code Backup.flush}. Thread-safe. */
    public BackupDescription flush(Duration timeout) throws InterruptedException {
        if (thread.equals(Thread.currentThread())) {
            throw new IllegalStateException(
                    "a listener of the backup cannot wait for a restore point; call flush on another thread");
        }
        final Flushes.Request request = flushes.add();
        try {
            wakeUp.wakeAll();
            return request.result().get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (CancellationException | ExecutionException e) {
            throw new BackupException(flushes.stopReason(), null);
        } catch (TimeoutException e) {
            throw new BackupException(
                    "the backup has no complete restore point yet, and keeps trying: location=" + settings.location()
                            + ", timeout=" + timeout + ", cause=" + reports.problem(),
                    e);
        } finally {
            flushes.remove(request);
        }
    }

    private void run() {
        try {
            runUntilClose();
            makeLastPoint();
        } catch (InterruptedException | ClientClosedException e) {
            if (e instanceof ClientClosedException) {
                reports.note(e + "; close the backup before its client");
            }
            if (!closing.hasBegun()) {
                LOG.warn("the backup has stopped: location={}, cause={}", settings.location(), e.toString());
            }
        }
    }

    private void runUntilClose() throws InterruptedException {
        long pauseNs = PAUSE_NS_MIN;
        while (!closing.hasBegun()) {
            final List<Flushes.Request> waiting = flushes.beforeRound();
            final long nextNs = attempt();
            if (flushes.hasAnyOf(waiting)) {
                // Of two instances that flush together, one then has the time to finish before the other takes over.
                final long randomNs = ThreadLocalRandom.current().nextLong(pauseNs / 2, pauseNs);
                wakeUp.await(closing::hasBegun, Math.min(randomNs, nextNs - System.nanoTime()));
                pauseNs = Math.min(2 * pauseNs, PAUSE_NS_MAX);
            } else {
                pauseNs = PAUSE_NS_MIN;
            }
            wakeUp.await(() -> closing.hasBegun() || !flushes.isEmpty(), nextNs - System.nanoTime());
        }
    }

    /** Tries again while there is time, because a leader may be restarting, or the store may have throttled. */
    private void makeLastPoint() throws InterruptedException {
        for (long pauseNs = PAUSE_NS_MIN; !hasLastPoint && !closing.isPast(Limit.COPY); pauseNs *= 2) {
            var unused = attempt();
            if (hasLastPoint || isStandby || refusal != null || pauseNs >= closing.leftNs(Limit.COPY)) {
                return;
            }
            TimeUnit.NANOSECONDS.sleep(pauseNs);
        }
    }

    /** Takes a step, and returns the {@link System#nanoTime} of the next regular one. */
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
            lease.onFenced();
            reports.note("another writer has taken the backup over");
            closeWriter();
            return System.nanoTime() + intervalNs;
        } catch (Comparison.OlderState e) {
            refusal = e.getMessage();
            reports.onRefusal(e.getMessage());
            closeWriter();
            return nextNs;
        } catch (RuntimeException | Error e) {
            if (!mustStop()) {
                onFailure(e);
            }
            retryNs = Math.min(2 * retryNs, Math.min(intervalNs, WriterReports.WARNING_INTERVAL_NS));
            return System.nanoTime() + retryNs;
        }
    }

    private void step(long nextNs) throws InterruptedException {
        final boolean disregardsLease = mustTakeOver || (!flushes.isEmpty() && !closing.hasBegun());
        final Writer current = writer == null ? takeOver(disregardsLease) : writer;
        if (current == null) {
            return;
        }
        // Only now, because a takeover can last seconds, and the round then serves those that came meanwhile.
        final List<Flushes.Request> served = flushes.beforeRound();
        final boolean isLast = closing.hasBegun();
        current.endCopiesWhen(() -> closing.isPast(isLast ? Limit.COPY : Limit.EARLIER_ROUND));
        final BackupDescription description = current.round(nextNs);
        final long pointNs = System.nanoTime();
        progressNs = pointNs;
        refusal = null;
        age.countFrom(current.ageFromMs());
        reports.onPoint(description);
        flushes.onPoint(served, description);
        hasLastPoint = isLast && lastPoint.isServedBy(description);
        if (!closing.hasBegun()) {
            current.endCopiesWhen(
                    () -> closing.hasBegun() || (!flushes.isEmpty() && System.nanoTime() - pointNs > RENEWAL_NS_MIN));
            current.renew(nextNs);
        }
    }

    /** Returns null if the lease of another instance prevents it. */
    private @Nullable Writer takeOver(boolean disregardsLease) throws InterruptedException {
        final String clusterId = client.admin().describeCluster().clusterId();
        store.register(clusterId);
        if (store.hasJournal(clusterId)) {
            try (JournalReader reader = new JournalReader(store, clusterId)) {
                final Point last = reader.last(true);
                if (last != null) {
                    // Another instance has found the cluster in order.
                    refusal = last.timeMs() == seenPointMs ? refusal : null;
                    seenPointMs = last.timeMs();
                    age.countFrom(last.ageFromMs());
                }
                if (lease.isLeased(reader.summary()) && !disregardsLease) {
                    isStandby = true;
                    return null;
                }
            }
        }
        isStandby = false;
        final Writer opened = Writer.takeOver(client, store, clusterId, settings);
        writer = opened;
        mustTakeOver = false;
        progressNs = System.nanoTime();
        LOG.info("this instance writes the backup: location={}, cluster={}", settings.location(), clusterId);
        if (mustCopyAgain) {
            opened.copyAgain();
            mustCopyAgain = false;
        }
        return opened;
    }

    private void onFailure(Throwable failure) {
        final Throwable shown =
                failure instanceof StorageException ofLog ? StoreErrors.explained(ofLog, settings) : failure;
        final Object cause = shown instanceof BackupException ? shown.getMessage() : shown;
        final boolean isReplaced =
                failure instanceof TidemarkException && !binding.warning().isEmpty();
        if (closing.hasBegun()) {
            reports.note(cause);
        } else if (isReplaced) {
            reports.onOtherCluster(failure);
        } else {
            reports.onFailure(cause);
        }
        final Writer current = writer;
        if (current != null && (isReplaced || !outlasts(current, failure))) {
            closeWriter();
        }
    }

    /**
     * During an outage of the store or the cluster, the writer keeps what it has copied since its last point. A cluster
     * that stays silent may be lost, though. Each expiry would renew its lease, which tells readers that it lives.
     */
    private boolean outlasts(Writer current, Throwable failure) {
        final boolean isOutage = failure instanceof TidemarkException
                ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - progressNs) < settings.leaseMs()
                : failure instanceof BackupException || failure instanceof RemoteStoreException;
        return isOutage && !current.hasLostJournal();
    }

    private void closeWriter() {
        final Writer current = writer;
        writer = null;
        if (current != null) {
            current.close();
        }
    }

    private void cleanUp() {
        synchronized (this) {
            isCleaningUp = true;
        }
        var unused = Thread.interrupted();
        if (runner.failure() != null) {
            reports.note(runner.failure());
            LOG.error("the backup has stopped: location={}; start it again", settings.location(), runner.failure());
        }
        flushes.stop(
                closing.hasBegun()
                        ? "the backup is closed: location=" + settings.location() + "; flush it before the close"
                        : "the backup has stopped: location=" + settings.location() + ", cause=" + reports.problem());
        try (store) {
            closeWriter();
        }
    }

    private boolean mustStop() {
        return closing.isPast(isStandby ? Limit.STANDBY : Limit.POINT);
    }

    /** See {@code Backup.close}. Thread-safe. */
    public void close() {
        final boolean isFirst = closing.begin();
        wakeUp.wakeAll();
        if (thread.equals(Thread.currentThread())) {
            // No other thread would limit the time of a last point.
            thread.interrupt();
            return;
        }
        while (thread.isAlive() && !closing.isPast(Limit.THREAD)) {
            if (closing.isPast(Limit.LEASE) || (mustStop() && isStandby)) {
                // An interrupt does not end a read from a socket.
                store.close();
                thread.interrupt();
            } else if (mustStop()) {
                interruptUnlessCleaningUp();
            }
            Runner.pause(CLOSE_POLL_NS);
        }
        if (isFirst && !hasLastPoint && !isStandby) {
            reports.onCloseWithoutPoint(binding.warning());
        }
    }

    private synchronized void interruptUnlessCleaningUp() {
        if (!isCleaningUp) {
            thread.interrupt();
        }
    }
}
