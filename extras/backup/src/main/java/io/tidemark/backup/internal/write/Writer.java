package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.Journal;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.PointTimes;
import io.tidemark.backup.internal.store.StoreErrors;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.Client;
import io.tidemark.log.StorageException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The one writer of a cluster's journal, from its takeover until it closes or is fenced. */
public final class Writer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Writer.class);

    /** Expiry downloads a point, so it runs this often per {@code keep}: hourly, by default. */
    private static final int EXPIRIES_PER_KEEP = 7 * 24;

    private static final long PAUSE_NS_MIN = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long PAUSE_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final BackupStore store;
    private final String clusterId;
    private final WriterSettings settings;
    private final Journal journal;
    private final Point point;
    private final BackupRounds rounds;
    private final Registration registration;
    private long expiredMs;

    private Writer(
            Client client,
            BackupStore store,
            Comparison comparison,
            WriterSettings settings,
            Journal journal,
            Point point) {
        this.store = store;
        this.clusterId = comparison.own().id();
        this.settings = settings;
        this.journal = journal;
        this.point = point;
        this.rounds = new BackupRounds(client, journal, point, settings, comparison);
        this.registration = new Registration(store, clusterId, settings::nowMs);
    }

    /**
     * Fences the previous writer, and continues from the last point that can be read.
     *
     * @throws Comparison.OlderState here or in a round, after which the writer must be closed
     */
    public static Writer takeOver(Client client, BackupStore store, String clusterId, WriterSettings settings)
            throws InterruptedException {
        final Comparison comparison = new Comparison(store, clusterId, settings);
        final Journal journal = Journal.open(store, clusterId, settings);
        try {
            // The lease must reach the store before any long work.
            journal.upload();
            try (JournalReader reader = new JournalReader(store, clusterId)) {
                final Point last = reader.last(true);
                if (last == null && Journal.firstPointMs(reader.summary().positions(), 0) == 0) {
                    // No point needs what earlier writers have left, which may fill the store.
                    journal.deleteBefore(journal.endOffset());
                }
                final Point point = last == null ? new Point(settings.nowMs()) : last;
                point.continueAt(journal.endOffset(), settings);
                return new Writer(client, store, comparison, settings, journal, point);
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            journal.close();
            throw e;
        }
    }

    /** See {@code Backup.Builder.runOnce}. */
    public static BackupDescription runOnce(Client client, WriterSettings settings) throws InterruptedException {
        final long startMs = settings.nowMs();
        final long startUptimeMs = settings.clock().uptimeMs();
        try (BackupStore store = BackupStore.open(settings.location())) {
            final String clusterId = client.admin().describeCluster().clusterId();
            store.register(clusterId);
            try (Writer writer = takeOver(client, store, clusterId, besideWriter(store, clusterId, settings))) {
                if (settings.copiesAgain()) {
                    writer.copyAgain();
                }
                return writer.runUntilComplete(startMs, startUptimeMs);
            }
        } catch (StorageException e) {
            throw StoreErrors.explained(e, settings);
        } catch (Comparison.OlderState e) {
            throw e.forUser();
        }
    }

    /** A run that only steps in for a running writer leaves out the same topics, unless it names its own. */
    private static WriterSettings besideWriter(BackupStore store, String clusterId, WriterSettings settings) {
        if (!settings.excluded().isEmpty() || !store.hasJournal(clusterId)) {
            return settings;
        }
        try (JournalReader reader = new JournalReader(store, clusterId)) {
            final Point last = Journal.isLeased(reader.summary(), settings.nowMs()) ? reader.last(true) : null;
            return last == null ? settings : settings.excluding(last.excluded());
        }
    }

    private BackupDescription runUntilComplete(long calledMs, long calledUptimeMs) throws InterruptedException {
        final long intervalNs = settings.interval().toNanos();
        long progressNs = System.nanoTime();
        for (long pauseNs = PAUSE_NS_MIN; ; pauseNs = Math.min(2 * pauseNs, PAUSE_NS_MAX)) {
            final Map<PartitionBackup, Long> ends = new HashMap<>();
            point.partitions().forEach(each -> ends.put(each, each.copy().endOffset()));
            final BackupDescription description = round(System.nanoTime() + intervalNs);
            // If the clock was set back, the call is earlier by its present time.
            final long startMs =
                    Math.min(calledMs, settings.nowMs() - (settings.clock().uptimeMs() - calledUptimeMs));
            final boolean isCatchingUp = point.partitions().stream()
                    .anyMatch(each -> each.completeMs() < startMs
                            && each.copy().endOffset()
                                    > ends.getOrDefault(each, each.copy().startOffset()));
            if (renew(System.nanoTime() + intervalNs) || isCatchingUp) {
                progressNs = System.nanoTime();
            } else if (point.completeMs() >= startMs || System.nanoTime() - progressNs >= intervalNs) {
                return description;
            } else {
                // A leader may be restarting.
                TimeUnit.NANOSECONDS.sleep(pauseNs);
            }
        }
    }

    /** Sets what ends a round's or a renewal's copying before its deadline. The writer's thread tests it often. */
    void endCopiesWhen(BooleanSupplier condition) {
        rounds.endCopiesWhen(condition);
    }

    void copyAgain() {
        rounds.planRenewals(journal.endOffset());
    }

    /** Copies until about a {@link System#nanoTime} at most, and uploads a point. */
    public BackupDescription round(long deadlineNs) throws InterruptedException {
        point.readClock(settings.clock());
        // First, because a full store needs it, and a short run must leave the log time to delete the objects.
        expire();
        journal.upload();
        final long damagedBelow = journal.damagedBelow();
        if (damagedBelow > point.damagedBelow()) {
            LOG.warn(
                    "objects of the backup are missing or corrupt, so earlier restore points may lack records: "
                            + "location={}; the partitions are copied again, and 'tidemark backup verify' has details",
                    settings.location());
            point.onDamage(damagedBelow);
        }
        registration.beforeCut();
        rounds.catchUp(deadlineNs);
        journal.appendPoint(point, point.nextTimeMs(settings.clock(), journal.endOffset()));
        journal.upload();
        registration.afterPoint(point);
        try (JournalReader reader = new JournalReader(store, clusterId)) {
            final BackupDescription description = reader.describe(point);
            settings.onPoint().accept(description);
            return description;
        }
    }

    /** Uses the time between two rounds for new copies. Returns whether they have made progress. */
    public boolean renew(long deadlineNs) throws InterruptedException {
        rounds.planRenewals(point.damagedBelow());
        return rounds.renew(deadlineNs);
    }

    /** Returns whether the store replies, and no longer has the journal. */
    boolean hasLostJournal() {
        try {
            return !store.hasJournal(clusterId);
        } catch (BackupException unreachable) {
            return false;
        }
    }

    long ageFromMs() {
        return point.ageFromMs();
    }

    /** Deletes what only the points before the last one that is older than {@code keep} need. */
    private void expire() {
        final long nowMs = point.clock().trustedMs();
        if (point.offset() < 0 || Math.abs(nowMs - expiredMs) < point.keepMs() / EXPIRIES_PER_KEEP) {
            return;
        }
        // A reader sees only uploaded points, so the last of those stays while the store is full.
        try (JournalReader reader = new JournalReader(store, clusterId)) {
            final Point oldest = PointTimes.oldestKept(reader, nowMs - point.keepMs(), settings.nowMs());
            if (oldest != null) {
                final long start = Math.min(oldest.firstNeeded(), point.firstNeeded());
                journal.expire(start, oldest.timeMs());
                point.onExpired(start, oldest.offset());
            }
        }
        expiredMs = nowMs;
    }

    @Override
    public void close() {
        journal.close();
    }
}
