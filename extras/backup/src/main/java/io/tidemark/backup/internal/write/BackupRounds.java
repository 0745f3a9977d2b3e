package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.store.Journal;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.PartitionCopy;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.Client;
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

/**
 * Copies the cluster's new records into the journal, and keeps the writer's {@link Point} up to date with them. The
 * {@link Writer} calls {@link #catchUp} and appends the point, by default once a minute. That is one <i>round</i>.
 * Between rounds, it calls {@link #planRenewals} and {@link #renew}, which replace the copies that are old, damaged or
 * broken.
 *
 * <ul>
 *   <li>The <i>journal</i> is the one log that holds the backup. Its records are <i>chunks</i>, each with consecutive
 *       batches of one partition, and points.
 *   <li>A <i>copy</i> is the series of chunks that covers one partition from its start to its end. It is <i>broken</i>
 *       if the partition's log no longer continues it, as after an unclean election.
 *   <li>A <i>point</i> is a state that a restore can return to. It names one copy of each partition with its offsets,
 *       and has the topics' settings and the groups' offsets.
 *   <li>A <i>cut</i> is an end offset for each partition, with the groups' offsets that were committed before those
 *       ends were read. Every record that was committed before the cut's time is below the ends.
 *   <li>A <i>pass</i> extends the copies up to one cut. It is <i>overtaken</i> in a partition if it meets offsets that
 *       compaction or a deletion has emptied. A round then takes a new cut, and has up to three passes.
 * </ul>
 *
 * <p>A round ends after about one interval, so that one slow partition does not delay the point of the others. A
 * partition whose copy may lack something below the cut is <i>behind</i>. It keeps what was copied, and the point
 * stores the reason.
 *
 * <table>
 * <caption>The states of a partition after a pass</caption>
 * <tr><th>state</th><th>meaning</th><th>behind</th><th>holds back the groups' offsets</th></tr>
 * <tr><td>reached</td><td>its copy has reached the cut</td><td>no</td><td>no</td></tr>
 * <tr><td>overtaken</td><td>its copy has reached the cut, but may need records above it</td><td>yes</td>
 *     <td>no</td></tr>
 * <tr><td>waiting</td><td>a backlog or an open transaction keeps its copy below the cut</td><td>yes</td>
 *     <td>yes</td></tr>
 * <tr><td>unreadable</td><td>it is offline, or a request for it has failed</td><td>yes</td><td>no</td></tr>
 * <tr><td>broken</td><td>its copy stays as it is until a new one replaces it</td><td>yes</td><td>no</td></tr>
 * </table>
 *
 * <p>Owned by the writer's thread. {@code docs/internals/backup.md} has the whole design.
 */
final class BackupRounds {
    private static final Logger LOG = LoggerFactory.getLogger(BackupRounds.class);
    private static final int PASSES_MAX = 3;
    private static final long PASS_NS_MIN = TimeUnit.SECONDS.toNanos(2);
    private static final long SEARCH_NS_MIN = TimeUnit.SECONDS.toNanos(10);
    private static final long RENEWAL_MS_MIN = TimeUnit.DAYS.toMillis(1);
    private static final String BACKLOG = "it has a backlog";
    private static final String OPEN_TRANSACTION = "it waits for an open transaction";

    private final Client client;
    private final Journal journal;
    private final Point point;
    private final WriterSettings settings;
    private final CopyProgress progress;
    private final Rights rights;
    private final Comparison comparison;
    /**
     * The new copies that have reached the old copy's end once, in a read that was overtaken. {@link #renew} accepts
     * them the next time. The set is weak, because nothing removes a copy from it.
     */
    private final Set<PartitionCopy> caughtUp = Collections.newSetFromMap(new WeakHashMap<>());
    /** The last cut, from which {@link #renew} takes the bounds of the logs. Null before the first round. */
    private @Nullable ClusterCut cut;
    /**
     * The oldest cut that a waiting partition has not reached, or null.
     *
     * <p>A producer that always has an open transaction keeps its partition from every new cut. The cut of 12:00 is at
     * offset 100, and a transaction is open from 90. At 12:01 the cut is at 200, and the next transaction is open from
     * 190. The copy is then below the new cut again, but it has passed that of 12:00, so the point is complete up to
     * 12:00 and takes that cut's offsets of groups. Without this field, neither would ever advance. A newer cut does
     * not replace a pending one, because a partition with a backlog may need many rounds to reach it.
     */
    private @Nullable ClusterCut pending;

    private BooleanSupplier mustEnd = () -> false;
    /** Whether any pass of this round has copied a transactional batch. */
    private boolean hasSeenTransactions;

    BackupRounds(Client client, Journal journal, Point point, WriterSettings settings, Comparison comparison) {
        this.comparison = comparison;
        this.client = client;
        this.journal = journal;
        this.point = point;
        this.settings = settings;
        this.progress = new CopyProgress(settings.progress());
        this.rights = new Rights(settings);
    }

    /** Sets a condition that ends the reads of a pass or a renewal before their deadline, as at a close. */
    void endCopiesWhen(BooleanSupplier condition) {
        mustEnd = condition;
    }

    private PartitionCopy newCopy() {
        return new PartitionCopy(journal.endOffset(), settings.nowMs());
    }

    /**
     * Runs the passes of one round. The caller may then append the point, even if partitions are behind.
     *
     * @param deadlineNs the {@link System#nanoTime} at about which the copying ends
     */
    void catchUp(long deadlineNs) throws InterruptedException {
        hasSeenTransactions = false;
        // The clock may have been set back. A cut that is dated next month would, once it is reached, make the
        // partitions count as complete up to next month. Point.readClock corrects the point's times, but not this one.
        if (pending != null && pending.timeMs() > settings.nowMs()) {
            pending = null;
        }
        // The warning is only for the copies that break in this round, so that later rounds do not repeat it.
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
            warnOfBroken(intact);
            // A transaction may have one record below the cut in "orders", and another above the cut in "payments". A
            // restore would bring back half of it, so this point omits it, and a later one has all of it.
            if (hasSeenTransactions) {
                SplitTransactions.omit(client, leaders, point, last, settings, atLeast(SEARCH_NS_MIN, deadlineNs));
            }
        }
        // If the cluster was lost during the round, its partitions are merely behind. This request then fails, so the
        // writer appends no point, which would show the lost cluster as alive.
        if (point.isBehind()) {
            var unused = client.admin().describeCluster();
        }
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

    /** Returns the deadline, or the end of a duration that starts now if that is later. */
    private static long atLeast(long durationNs, long deadlineNs) {
        final long nowNs = System.nanoTime();
        return nowNs + Math.max(durationNs, deadlineNs - nowNs);
    }

    /**
     * Gives a pass some time of its own. The expiry, the upload, the cut or an earlier pass may have used up the
     * round's time, and the pass would then copy nothing.
     */
    private long passDeadline(long deadlineNs) {
        return atLeast(Math.max(PASS_NS_MIN, settings.interval().toNanos() / 4), deadlineNs);
    }

    /** Extends the copies up to a cut, and returns whether another pass with a new cut should follow. */
    private boolean pass(ClusterCut to, Leaders leaders, long deadlineNs, boolean isLast) throws InterruptedException {
        final long lostConnections = leaders.lostConnections();
        // A copy has 200 records. The cluster returns to data directories with 100, and gets 200 new ones. Offsets and
        // epochs repeat, so a read from 200 would succeed, and join two histories. This check breaks the copy first.
        new HistoryCheck(client, lostConnections).run(to);
        comparison.require(point, to, leaders);
        final List<Copier.Task> tasks = new ArrayList<>();
        to.ends().forEach((partition, end) -> {
            if (!partition.copy().isBroken()) {
                followStart(partition, to, end);
                tasks.add(new Copier.Task(partition, partition.copy(), end.offset()));
            }
        });
        for (PartitionBackup partition : point.partitions()) {
            // A leader that was elected below min ISR serves reads, but reports no offsets, so the cut has no end for
            // it. The pass copies what it serves. Otherwise the backup would lack those records until the missing
            // brokers return. The partition stays behind.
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
        // No group of this cut needs the records that all of them have consumed.
        overtaken.removeIf(partition -> partition.deletesConsumed()
                && partition.copy().startOffset() <= to.consumedBelow(partition).orElse(-1));
        // A return to older data directories restarts the brokers, and may have happened since the check above. The
        // pass may then have appended records of the other history, and must not count that copy as complete.
        if (leaders.lostConnections() != lostConnections) {
            new HistoryCheck(client, leaders.lostConnections()).run(to);
        }
        comparison.require(point, to, leaders);
        // This comes before the overtaken partitions are marked. A partition that is already behind does not count as
        // waiting, so the groups' offsets could get ahead of one that is both overtaken and below the cut.
        final boolean isReached = settle(to, overtaken);
        // This pass copies up to offset 100. Meanwhile, compaction may remove a key's value at 40 because of a newer
        // one at 120, and the point would have neither. So the round takes a new cut, which clears this mark, and
        // copies on. That pass is short, so it seldom meets the same problem. The mark stays in the point if this pass
        // was the last, or if a waiting partition has not even reached this cut.
        overtaken.forEach(partition -> partition.markBehind("records were compacted or deleted during their copy"));
        return isReached && !overtaken.isEmpty() && !isLast;
    }

    /**
     * Lets a restore leave out what the cluster has deleted. The start was read before the cut's ends, so whatever
     * allowed the deletion, such as a snapshot, is below the cut.
     *
     * <p>Consumed records stay in the copy until the point has the offsets that released them. A group has gone from 20
     * to 100, and the log starts there. While an open transaction keeps the point at the group's offset 20, a restore
     * needs the records from 20 on. So {@link #apply} raises this start, unless the log has left the copy behind.
     */
    private static void followStart(PartitionBackup partition, ClusterCut of, ClusterCut.End end) {
        if (!partition.deletesConsumed()
                || partition.copy().endOffset() < end.before().start()) {
            partition.raiseStart(partition.copy(), end.before().start());
        }
        if (partition.hasUnexplainedDeletion()) {
            of.consumedBelow(partition).ifPresent(partition::explainDeletion);
        }
    }

    /**
     * Records which cuts the copies have reached, and marks the waiting partitions as behind. Returns whether none is
     * waiting.
     *
     * <p>A partition that is already behind, because it is unreadable or broken, does not count as waiting. Otherwise
     * one offline partition would keep the offsets of all groups from advancing for as long as it is offline.
     */
    private boolean settle(ClusterCut reached, Set<PartitionBackup> overtaken) {
        final List<PartitionBackup> waiting = new ArrayList<>();
        reached.ends().forEach((partition, end) -> {
            if (!partition.isBehind() && partition.copy().endOffset() < end.offset()) {
                waiting.add(partition);
                // The copier reads only up to the last stable offset. This decides only which reason users see.
                final boolean isHeld =
                        partition.copy().endOffset() >= end.before().stableEnd()
                                && end.before().stableEnd() < end.before().end();
                partition.markBehind(isHeld ? OPEN_TRANSACTION : BACKLOG);
            }
        });
        // The older cut comes first, so that it does not overwrite the times and offsets of the newer one.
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

    /**
     * Gives a cut's time to the partitions that have reached it. If no waiting partition is below the cut, it also puts
     * the cut's offsets of groups into the point, and returns true.
     *
     * <p>A group has written its output at the offsets 90 to 99, and then committed offset 50 of its input. The
     * output's copy ends at 90. If the point took offset 50, the restored group would skip input whose output was not
     * restored. With its earlier offset, the group only processes that input again.
     */
    private boolean apply(ClusterCut candidate, List<PartitionBackup> waiting, Set<PartitionBackup> overtaken) {
        for (Map.Entry<PartitionBackup, ClusterCut.End> entry : candidate.ends().entrySet()) {
            final PartitionCopy copy = entry.getKey().copy();
            // An unconfirmed end may be below committed records, and a broken copy may have other records than the log.
            // In both cases, a copy that is long enough does not have everything up to the cut's time.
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
            candidate.ends().forEach((partition, end) -> {
                if (partition.deletesConsumed() && !partition.copy().isBroken()) {
                    partition.raiseStart(partition.copy(), end.before().start());
                }
            });
        }
        return true;
    }

    /**
     * Begins a new copy of each partition whose newest copy is broken, damaged or old. {@link #renew} then fills it.
     *
     * <p>Age matters because expiry can delete the journal only below the first chunk of the oldest copy that a kept
     * point names. Without new copies, the journal would grow for ever. A copy is old after {@code keep}, the time for
     * which points are kept. It lasts at least a day, so that a short {@code keep} does not make the writer copy the
     * cluster all the time.
     *
     * @param belowOffset a copy that began below this offset of the journal is replaced, because it may have lost
     *     chunks
     */
    void planRenewals(long belowOffset) {
        // Like expiry, this uses the trusted time, which a new process counts from the previous run's last point. By
        // the wall clock, a monthly job that keeps points for a week would find its copies old at each run, and the
        // store would hold six of each partition before the first expires. This way the job copies at every second run.
        final long oldMs = point.clock().trustedMs() - Math.max(RENEWAL_MS_MIN, point.keepMs());
        for (PartitionBackup partition : point.partitions()) {
            final PartitionCopy next = partition.next();
            final PartitionCopy newest = next == null ? partition.copy() : next;
            // The test is on the newest copy, or each call would discard the new one and begin again. For the same
            // reason, a new copy that is still catching up is not replaced for its age.
            if (newest.isBroken() || newest.id() < belowOffset || (next == null && newest.beganMs() < oldMs)) {
                final PartitionCopy old = partition.copy();
                final PartitionCopy fresh = newCopy();
                partition.renew(fresh);
                // An empty copy is replaced at once, without a read. A partition that has been offline since the backup
                // began cannot be read, and its empty copy from offset 0 of the journal would keep everything from
                // expiring.
                if (old.startOffset() == old.endOffset() && !old.isBroken()) {
                    old.continueIn(fresh);
                    partition.onRenewed(fresh);
                }
            }
        }
    }

    /**
     * Extends the new copies of the partitions in the last cut, and lets those that have caught up replace the old
     * ones.
     *
     * <p>A new copy must reach the old one's end, because the point's times and offsets of groups rely on the records
     * below that. The end of a broken copy may no longer exist in the log. Its replacement must reach the last stable
     * offset of the last cut instead, which it can read without waiting for a transaction.
     *
     * @param deadlineNs the {@link System#nanoTime} at about which the copying ends
     * @return whether a copy has grown or was replaced, in which case a single run adds another round
     */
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
        tasks.removeIf(
                task -> task.copy().isBroken() || task.copy().endOffset() < task.toOffset() || lacksUnconsumed(task));
        boolean hasReplaced = false;
        for (Copier.Task task : tasks) {
            // The old copy ends at 100, and has a key's value at 40. Compaction has since removed that value because of
            // a newer one at 120, so the new copy up to 100 lacks the key. After an overtaken read, the old copy
            // therefore stays until the next round has taken it past 120 and the new one has caught up again. That
            // second time counts even if it is overtaken too, or a partition that is compacted all the time would never
            // get its new copy. A broken copy does not grow, so it is replaced at once.
            if (task.partition().copy().isBroken()
                    || !overtaken.contains(task.partition())
                    || !caughtUp.add(task.copy())) {
                task.partition().onRenewed(task.copy());
                hasReplaced = true;
            }
        }
        return hasReplaced || journal.endOffset() > journalEnd;
    }

    /** Returns whether the point's offsets of groups are held back, and only the old copy has their next records. */
    private boolean lacksUnconsumed(Copier.Task renewal) {
        final PartitionBackup partition = renewal.partition();
        final TopicBackup topic = point.topic(partition.topicId());
        if (topic == null
                || !partition.deletesConsumed()
                || partition.copy().isBroken()
                || point.groupsBehind().findAny().isEmpty()) {
            return false;
        }
        final long lowest =
                TopicBackup.Commit.lowest(topic.commits(), partition.name().partition());
        return lowest >= partition.copy().startOffset()
                && lowest < renewal.copy().startOffset();
    }
}
