package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.ClusterBackup;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.internal.admin.TopicDeletion;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.List;

/**
 * The rule that a cluster neither starts nor gets a point while its location has records that it lacks, unless somebody
 * has given those up. Otherwise its next point would hide them. Not thread-safe.
 */
final class Comparison {
    /** The cluster has an older state than its location. */
    static final class OlderState extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private OlderState(String message) {
            super(message);
        }

        BackupException forUser() {
            return new BackupException(String.valueOf(getMessage()), null);
        }
    }

    private final ClusterBackup own;
    private final WriterSettings settings;

    /** Compares the cluster's descent with the backups of the other clusters, which needs no request to it. */
    Comparison(BackupStore store, String clusterId, WriterSettings settings) {
        final History history = new History(store, store.clusters(""));
        this.own = history.get(clusterId);
        this.settings = settings;
        final ClusterBackup other = history.aheadOf(clusterId, settings.isExclusive());
        if (other == null) {
            return;
        }
        final BackupException damage = other.damage();
        if (damage != null && damage.getCause() instanceof RemoteStoreException) {
            throw damage;
        }
        throw olderState("the backup of cluster " + other.id()
                + (damage == null ? " has them" : " is damaged, and may have them"));
    }

    /** Returns the cluster's own backup as it was at the comparison. It may have no point. */
    ClusterBackup own() {
        return own;
    }

    /**
     * Judges what a cut and its {@link HistoryCheck} have found missing from the cluster's own backup. Drops the
     * partitions that the cluster no longer has.
     */
    void require(Point point, ClusterCut cut, Leaders leaders) {
        final List<String> lacked = new ArrayList<>();
        for (Point.Deleted topic : point.deleted()) {
            final boolean isNews = topic.point() == point.offset() && settings.includes(topic.name());
            if (isNews && topic.extent() > 0) {
                final TopicDeletion deletion = TopicDeletion.ask(leaders.context(), topic.name(), topic.id());
                if (deletion != null && !deletion.isDeleted() && deletion.partitions() == 0) {
                    lacked.add(topic.name());
                }
            }
        }
        for (TopicBackup topic : point.topics()) {
            final List<PartitionBackup> doubted = topic.partitions().stream()
                    .filter(each -> each.hasLostRecords() || cut.unlisted().contains(each.name()))
                    .toList();
            if (!doubted.isEmpty()) {
                lacked.addAll(lackedOf(topic, doubted, leaders));
            }
        }
        if (!lacked.isEmpty() && !own.hasGivenUp(point)) {
            throw olderState("they are in " + NameLists.shorten(lacked));
        }
        for (TopicPartition name : cut.unlisted()) {
            final TopicBackup topic = point.topic(name.topic());
            // Dropping partition 2 has dropped partition 3. One that is behind still exists, and is only hidden.
            if (topic != null
                    && name.partition() < topic.partitions().size()
                    && !topic.partitions().get(name.partition()).isBehind()) {
                topic.keepPartitions(name.partition());
            }
        }
    }

    /** A loss that the cluster has declared counts too, because brokers declare one when they start on a snapshot. */
    private static List<String> lackedOf(TopicBackup topic, List<PartitionBackup> doubted, Leaders leaders) {
        final TopicDeletion deletion = TopicDeletion.ask(leaders.context(), topic.name(), topic.id());
        if (deletion != null && deletion.isDeleted()) {
            // The ends may be those of a new topic of that name, which the next cut follows.
            doubted.forEach(partition -> partition.markBehind("the topic was deleted"));
            return List.of();
        }
        final List<String> lacked = new ArrayList<>();
        for (PartitionBackup partition : doubted) {
            final int number = partition.name().partition();
            if (partition.hasLostRecords()) {
                lacked.add(partition.name().toString());
            } else if (deletion == null || number < deletion.partitions()) {
                partition.markBehind("the cluster's list of topics has left the partition out");
            } else if (partition.copy().endOffset() > 0) {
                lacked.add(partition.name().toString());
            }
        }
        return lacked;
    }

    private OlderState olderState(String where) {
        return new OlderState("the cluster lacks records that its backup has, as on an old volume or a snapshot:"
                + " location=" + settings.location() + ", cluster=" + own.id() + "; " + where + ". To get them back,"
                + " stop the cluster, move its data directories away, and restore the backup. To give them up instead,"
                + " run 'tidemark backup choose \"" + settings.location() + "\" --cluster " + own.id() + "'");
    }
}
