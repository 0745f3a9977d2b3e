package io.tidemark.backup.internal;

import io.tidemark.client.Client;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Brings the state of a point up to date with the cluster, and replaces the copies that are old or broken. */
final class BackupRounds {
    private static final Logger LOG = LoggerFactory.getLogger(BackupRounds.class);
    private static final int PASSES_MAX = 3;
    private static final long PASS_NS_MIN = TimeUnit.SECONDS.toNanos(2);
    private static final long SEARCH_NS_MIN = TimeUnit.SECONDS.toNanos(10);
    private static final long RENEWAL_MS_MIN = TimeUnit.DAYS.toMillis(1);
    private static final String BACKLOG = "it has a backlog";
    private static final String OPEN_TRANSACTION = "it waits for an open transaction";
    private static final String UNLISTED = "the cluster does not list the partition; if it has returned to data"
            + " directories from before the partition was added, run the backup with --once --full";

    private final Client client;
    private final Journal journal;
    private final Point point;
    private final WriterSettings settings;
    private final CopyProgress progress;
    private final Rights rights;
    /** The new copies that have reached the old one's end once, in a read that was overtaken. */
    private final Set<PartitionCopy> caughtUp = Collections.newSetFromMap(new WeakHashMap<>());
    /** The last cut. */
    private @Nullable ClusterCut cut;
    /** The oldest cut that a partition has not reached. A long transaction or a backlog keeps it from each new one. */
    private @Nullable ClusterCut pending;

    private BooleanSupplier mustEnd = () -> false;
    private boolean hasSeenTransactions;
    /** Whether the next point omits unlisted partitions. That needs a reason, because a fault can hide one too. */
    private boolean dropsUnlisted;

    BackupRounds(Client client, Journal journal, Point point, WriterSettings settings) {
        this.client = client;
        this.journal = journal;
        this.point = point;
        this.settings = settings;
        this.progress = new CopyProgress(settings.progress());
        this.rights = new Rights(settings);
    }

    void endCopiesWhen(BooleanSupplier condition) {
        mustEnd = condition;
    }

    private PartitionCopy newCopy() {
        return new PartitionCopy(journal.endOffset(), settings.nowMs());
    }

    /** Copies up to a new cut, or until about a {@link System#nanoTime}. The point may then be appended. */
    void catchUp(long deadlineNs) throws InterruptedException {
        hasSeenTransactions = false;
        if (pending != null && pending.timeMs() > settings.nowMs()) {
            pending = null;
        }
        final List<PartitionBackup> intact = point.partitions().stream()
                .filter(partition -> !partition.copy().isBroken())
                .toList();
        try (Leaders leaders = new Leaders(client)) {
            ClusterCut last;
            int passes = 0;
            do {
                last = new Cuts(client.admin(), leaders, point, settings, rights, this::newCopy).take();
                cut = last;
            } while (pass(last, leaders, deadlineNs, ++passes == PASSES_MAX));
            settleUnlisted(last);
            warnOfBroken(intact);
            if (hasSeenTransactions) {
                SplitTransactions.omit(client, leaders, point, last, settings, atLeast(SEARCH_NS_MIN, deadlineNs));
            }
        }
        if (point.isBehind()) {
            // Fails if the cluster was lost during the round. A point after its restore would show it as alive.
            var unused = client.admin().describeCluster();
        }
    }

    private void settleUnlisted(ClusterCut last) {
        for (TopicPartition name : last.unlisted()) {
            final TopicBackup topic = point.topic(name.topic());
            if (topic == null || name.partition() >= topic.partitions().size()) {
                continue;
            }
            if (dropsUnlisted) {
                topic.keepPartitions(name.partition());
            } else {
                topic.partitions().get(name.partition()).markBehind(UNLISTED);
            }
        }
        dropsUnlisted = false;
    }

    private void warnOfBroken(List<PartitionBackup> wereIntact) {
        final List<PartitionBackup> broken = wereIntact.stream()
                .filter(partition -> partition.copy().isBroken())
                .toList();
        if (!broken.isEmpty()) {
            LOG.warn(
                    "the backup cannot continue its copies of some partitions: location={}, partitions={}, first={},"
                            + " cause={}; the earlier restore points keep the former records until they expire",
                    settings.location(),
                    broken.size(),
                    broken.get(0).name(),
                    broken.get(0).behind().reason());
        }
    }

    private static long atLeast(long durationNs, long deadlineNs) {
        final long nowNs = System.nanoTime();
        return nowNs + Math.max(durationNs, deadlineNs - nowNs);
    }

    private long passDeadline(long deadlineNs) {
        return atLeast(Math.max(PASS_NS_MIN, settings.interval().toNanos() / 4), deadlineNs);
    }

    /** Returns whether another pass should follow. */
    private boolean pass(ClusterCut to, Leaders leaders, long deadlineNs, boolean isLast) throws InterruptedException {
        final long lostConnections = leaders.lostConnections();
        dropsUnlisted |= new HistoryCheck(client, lostConnections).run(to);
        final List<Copier.Task> tasks = new ArrayList<>();
        to.ends().forEach((partition, end) -> {
            // This finds an unclean election also in a partition that has nothing new to read.
            if (end.isConfirmed() && end.lacksRecordsOf(partition.copy())) {
                partition.markBroken(partition.copy(), PartitionBackup.RECORDS_LOST);
            }
            if (!partition.copy().isBroken()) {
                partition.raiseStart(partition.copy(), end.before().start());
                tasks.add(new Copier.Task(partition, partition.copy(), end.offset()));
            }
        });
        for (PartitionBackup partition : point.partitions()) {
            // A leader that was elected below min ISR serves reads, but reports no offsets.
            if (to.belowMinIsr().contains(partition.name())
                    && !to.ends().containsKey(partition)
                    && !partition.copy().isBroken()) {
                tasks.add(new Copier.Task(partition, partition.copy(), Copier.READABLE_END));
            }
        }
        final Set<PartitionBackup> overtaken;
        try (Copier copier = new Copier(client, journal, point.offset(), progress)) {
            copier.copy(tasks, passDeadline(deadlineNs), mustEnd);
            hasSeenTransactions |= copier.hasSeenTransactions();
            overtaken = copier.overtaken();
        }
        if (leaders.lostConnections() != lostConnections) {
            dropsUnlisted |= new HistoryCheck(client, leaders.lostConnections()).run(to);
        }
        final boolean isReached = settle(to, overtaken);
        // A further pass has little to read, so it is seldom overtaken again.
        overtaken.forEach(partition -> partition.markBehind("records were compacted or deleted during their copy"));
        return isReached && !overtaken.isEmpty() && !isLast;
    }

    /** Records which cuts the copies have reached. Returns whether all that can be read have reached this one. */
    private boolean settle(ClusterCut reached, Set<PartitionBackup> overtaken) {
        final List<PartitionBackup> waiting = new ArrayList<>();
        reached.ends().forEach((partition, end) -> {
            if (!partition.isBehind() && partition.copy().endOffset() < end.offset()) {
                waiting.add(partition);
                final boolean isHeld =
                        partition.copy().endOffset() >= end.before().stableEnd()
                                && end.before().stableEnd() < end.before().end();
                partition.markBehind(isHeld ? OPEN_TRANSACTION : BACKLOG);
            }
        });
        if (pending != null && apply(pending, waiting, overtaken)) {
            pending = null;
        }
        final boolean isReached = apply(reached, waiting, overtaken);
        if (isReached) {
            pending = null;
        } else if (pending == null) {
            pending = reached;
        }
        point.onCut(
                reached.timeMs(),
                reached.groupsProblem().isEmpty()
                        ? "they wait for the partitions that are behind"
                        : reached.groupsProblem());
        return isReached;
    }

    /** Takes a cut's offsets of groups unless a waiting partition is below it, and returns whether none is. */
    private boolean apply(ClusterCut candidate, List<PartitionBackup> waiting, Set<PartitionBackup> overtaken) {
        for (Map.Entry<PartitionBackup, ClusterCut.End> entry : candidate.ends().entrySet()) {
            final PartitionCopy copy = entry.getKey().copy();
            if (entry.getValue().isConfirmed()
                    && !copy.isBroken()
                    && copy.endOffset() >= entry.getValue().offset()) {
                entry.getKey().onReached(candidate.timeMs(), overtaken.contains(entry.getKey()));
            }
        }
        for (PartitionBackup partition : waiting) {
            final ClusterCut.End end = candidate.ends().get(partition);
            if (end != null && partition.copy().endOffset() < end.offset()) {
                return false;
            }
        }
        if (candidate.commits() != null) {
            point.onGroups(candidate.timeMs(), candidate.commits());
        }
        return true;
    }

    /** Begins a new copy of each partition that the cluster has. */
    void copyAgain() {
        dropsUnlisted = true;
        planRenewals(journal.endOffset());
    }

    /** Begins a new copy of each partition whose newest copy is broken, too old, or began below an offset. */
    void planRenewals(long belowOffset) {
        // By the wall clock, a monthly job would make a copy at each run, and hold six until they have expired.
        final long oldMs = point.clock().trustedMs() - Math.max(RENEWAL_MS_MIN, point.keepMs());
        for (PartitionBackup partition : point.partitions()) {
            final PartitionCopy next = partition.next();
            final PartitionCopy newest = next == null ? partition.copy() : next;
            if (newest.isBroken() || newest.id() < belowOffset || (next == null && newest.beganMs() < oldMs)) {
                final PartitionCopy old = partition.copy();
                final PartitionCopy fresh = newCopy();
                partition.renew(fresh);
                // Without a read, so that a partition that could never be read does not hold expiry back.
                if (old.startOffset() == old.endOffset() && !old.isBroken()) {
                    old.continueIn(fresh);
                    partition.onRenewed(fresh);
                }
            }
        }
    }

    /** Extends the new copies until about a {@link System#nanoTime}. Returns whether any has made progress. */
    boolean renew(long deadlineNs) throws InterruptedException {
        final List<Copier.Task> tasks = new ArrayList<>();
        (cut == null ? Map.<PartitionBackup, ClusterCut.End>of() : cut.ends()).forEach((partition, end) -> {
            final PartitionCopy next = partition.next();
            if (next != null) {
                next.raiseStart(end.before().start());
                final PartitionCopy old = partition.copy();
                tasks.add(new Copier.Task(
                        partition, next, old.isBroken() ? end.before().stableEnd() : old.endOffset()));
            }
        });
        if (tasks.isEmpty()) {
            return false;
        }
        final long journalEnd = journal.endOffset();
        final Set<PartitionBackup> overtaken;
        try (Copier copier = new Copier(client, journal, point.offset(), progress)) {
            copier.copy(tasks, passDeadline(deadlineNs), mustEnd);
            overtaken = copier.overtaken();
        }
        tasks.removeIf(task -> task.copy().isBroken() || task.copy().endOffset() < task.toOffset());
        boolean hasReplaced = false;
        for (Copier.Task task : tasks) {
            // What has replaced its missing records may be above the old copy's end until the next round.
            if (task.partition().copy().isBroken()
                    || !overtaken.contains(task.partition())
                    || !caughtUp.add(task.copy())) {
                task.partition().onRenewed(task.copy());
                hasReplaced = true;
            }
        }
        return hasReplaced || journal.endOffset() > journalEnd;
    }
}
