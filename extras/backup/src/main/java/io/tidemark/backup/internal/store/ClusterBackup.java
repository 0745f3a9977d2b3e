package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.log.RemoteSummary;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one cluster's part of a location had when it was read. Damage is a part of that state and no failure, because it
 * must stop only those who need this cluster's backup.
 */
public final class ClusterBackup {
    private final BackupStore store;
    private final String id;
    private final Consent consent;
    private @Nullable Origin origin;
    private @Nullable BackupException originFailure;
    private @Nullable RemoteSummary summary;
    private @Nullable Point last;
    private @Nullable BackupDescription description;
    private @Nullable BackupException damage;

    public ClusterBackup(BackupStore store, String id) {
        this.store = store;
        this.id = id;
        this.consent = Consent.read(store, id);
        try {
            origin = new Origins(store).read(id);
        } catch (BackupException e) {
            originFailure = e;
        }
        try (JournalReader reader = open()) {
            summary = reader.manifestProblem() == null ? reader.summary() : null;
            try {
                last = reader.last(false);
            } catch (BackupException e) {
                damage = e;
                last = reader.last(true);
            }
            description = last == null ? null : reader.describe(last);
        } catch (BackupException e) {
            damage = e;
        }
    }

    public JournalReader open() {
        return new JournalReader(store, id);
    }

    public String id() {
        return id;
    }

    public String location() {
        return store.journalOf(id);
    }

    public @Nullable Origin origin() {
        return origin;
    }

    /** Returns why the cluster's origin is unknown, or null. */
    public @Nullable BackupException originFailure() {
        return originFailure;
    }

    /** Returns the backups that this cluster was restored from, from its parent on. */
    List<Origin.Ancestor> ancestors() {
        return origin == null ? List.of() : origin.ancestors();
    }

    /** Returns the backups that an operator or a restore has given up for this cluster. */
    List<Origin.Ancestor> passedOver() {
        return Stream.concat(consent.givenUp().stream(), origin == null ? Stream.of() : origin.passedOver().stream())
                .toList();
    }

    /** Returns whether an operator has given up what only a point of this cluster's own backup has. */
    public boolean hasGivenUp(Point point) {
        return consent.givenUp().contains(new Origin.Ancestor(id, point.offset(), point.timeMs()));
    }

    /** Returns the time of the last restore or choice of this cluster, or 0. */
    long decidedMs() {
        return Math.max(consent.timeMs(), origin == null ? 0 : origin.restoredMs());
    }

    public boolean hasManifest() {
        return summary != null;
    }

    /** Returns the last point that can be read, or null. */
    public @Nullable Point last() {
        return last;
    }

    /** Describes {@link #last}. */
    public @Nullable BackupDescription description() {
        return description;
    }

    /** Returns why the manifest or the very last point cannot be read, or null. */
    public @Nullable BackupException damage() {
        return damage;
    }

    public boolean hasRecords() {
        return last != null && hasRecords(last);
    }

    private static boolean hasRecords(Point point) {
        return point.topics().stream().anyMatch(topic -> topic.extent() > 0);
    }

    /** Returns whether it has records beside those of an unfinished restore. */
    boolean hasFinishedRecords() {
        return last != null
                && last.topics().stream().anyMatch(topic -> topic.extent() > 0 && !topic.wasBeingRestored());
    }

    /** Returns whether its last point can be read, and has all that the cluster had at some time. */
    boolean isComplete() {
        return damage == null && last != null && last.completeMs() > 0;
    }

    /** Returns whether a present or a deleted topic has had records. */
    public boolean hadRecords() {
        return hasRecords() || (last != null && last.deleted().stream().anyMatch(topic -> topic.extent() > 0));
    }

    /** Returns the largest {@link TopicBackup#extent} of the topics that have had a name, or -1 if there was none. */
    public long extentOf(String name) {
        if (last == null) {
            return -1;
        }
        final TopicBackup present = last.topic(name);
        return last.deleted().stream()
                .filter(topic -> topic.name().equals(name))
                .mapToLong(Point.Deleted::extent)
                .reduce(present == null ? -1 : present.extent(), Math::max);
    }

    /** Returns whether the origin counts, because the backup has what the restore brought into the cluster. */
    public boolean hasRestore() {
        return origin != null && (origin.since() != null || (last != null && hasRestoreAt(last)));
    }

    /** Returns whether a point has what the restore brought into the cluster. */
    public boolean hasRestoreAt(Point point) {
        if (origin == null) {
            return false;
        }
        if (origin.since() != null && point.offset() >= origin.since().point()) {
            return true;
        }
        // A writer of 0.8 adds no point to the origin, nor does one that is killed just after its upload. Without this
        // rule, a restore would pass over months of such a writer's points.
        return point.completeMs() > origin.restoredMs()
                && hasRecords(point)
                && point.topics().stream().noneMatch(TopicBackup::wasBeingRestored);
    }

    /** Returns the time from which the cluster continues its ancestors. */
    public long sinceMs() {
        if (origin == null) {
            return 0;
        }
        return origin.since() == null ? origin.restoredMs() : origin.since().timeMs();
    }

    /** Returns the time of the manifest, or 0. */
    public long updatedMs() {
        return summary == null ? 0 : summary.updated().toEpochMilli();
    }

    public boolean isLeased() {
        return summary != null && Journal.isLeased(summary, System.currentTimeMillis());
    }

    /** Returns whether the backup has a later point than a restore has seen. */
    public boolean hasPointAfter(Origin.Ancestor seen) {
        // The offsets start again if a writer finds its directory deleted.
        return last != null && (last.offset() > seen.lastPoint() || last.timeMs() > seen.lastPointMs());
    }
}
