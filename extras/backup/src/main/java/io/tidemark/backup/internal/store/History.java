package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.text.LogText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How the clusters of a location are related. Q <em>succeeds</em> P if Q has every record of P that nobody has given
 * up. A restore takes a cluster without a successor, and a cluster runs only while it {@linkplain #lacks lacks} nothing
 * of those. Each reader decides that anew. Reads each cluster at most once.
 */
public final class History {
    private final BackupStore store;
    private final List<String> ids;
    private final Map<String, ClusterBackup> read = new HashMap<>();
    private final Map<Origin.Ancestor, Baseline> baselines = new HashMap<>();
    private @Nullable Map<String, ClusterBackup> successors;

    /** Reads nothing yet. */
    public History(BackupStore store, List<String> ids) {
        this.store = store;
        this.ids = ids;
    }

    public String location() {
        return store.location();
    }

    public List<String> ids() {
        return ids;
    }

    public List<ClusterBackup> all() {
        return matching("");
    }

    public List<ClusterBackup> matching(String prefix) {
        return ids.stream().filter(id -> id.startsWith(prefix)).map(this::get).toList();
    }

    public @Nullable ClusterBackup find(String id) {
        return ids.contains(id) ? get(id) : null;
    }

    /** Also reads a cluster that has no backup here, which may have an origin. */
    public ClusterBackup get(String id) {
        return read.computeIfAbsent(id, unread -> new ClusterBackup(store, id));
    }

    /** Returns a cluster and then its ancestors, without those whose directories were deleted. */
    public List<ClusterBackup> lineOf(ClusterBackup cluster) {
        final Stream<ClusterBackup> ancestors =
                cluster.ancestors().stream().flatMap(ancestor -> Stream.ofNullable(find(ancestor.clusterId())));
        return Stream.concat(Stream.of(cluster), ancestors).toList();
    }

    /** Returns whether a cluster has no complete point since it was restored from another one at the location. */
    public boolean isCatchingUp(ClusterBackup cluster) {
        return cluster.damage() == null
                && !cluster.hasRestore()
                && lineOf(cluster).size() > 1;
    }

    /** Returns what was restored into a cluster, or null if its point needs no comparison with that. */
    public @Nullable Baseline baselineOf(ClusterBackup cluster, Point point) {
        final Origin origin = cluster.origin();
        return origin == null || cluster.hasRestoreAt(point) || lineOf(cluster).size() == 1
                ? null
                : pointAt(origin.source().seen());
    }

    private Baseline pointAt(Origin.Ancestor seen) {
        return baselines.computeIfAbsent(seen, unread -> {
            try (JournalReader reader = new JournalReader(store, seen.clusterId())) {
                final Point point = reader.at(seen.lastPoint());
                // The offsets start again if a writer finds its directory deleted.
                return new Baseline(point.timeMs() == seen.lastPointMs() ? point : null);
            } catch (BackupException expiredOrDamaged) {
                return new Baseline(null);
            }
        });
    }

    private long endsAt(Origin.Ancestor seen) {
        final Point point = pointAt(seen).restored();
        return point == null ? Point.NO_ENDS : point.ends();
    }

    /**
     * Returns whether a backup has records that a cluster has neither got by its restore nor given up.
     *
     * <p>A is restored into B, which stores 50 records, and B into C, which stores none. Then C has only what it got
     * from B, so the question passes to B. A lacks records of C, and B does not.
     */
    private boolean lacks(ClusterBackup cluster, ClusterBackup backup) {
        ClusterBackup other = backup;
        for (int steps = 0; other != null && steps <= ids.size(); steps++) {
            final Origin.Ancestor seen = lastSeen(cluster, other.id());
            if (other.id().equals(cluster.id()) || (seen != null && !hasGrown(other, seen))) {
                return false;
            }
            if (other.isComplete() && !other.hasRecords()) {
                // It has deleted whatever it got.
                return false;
            }
            final Origin origin = other.origin();
            if (origin == null || hasOwnRecords(other, origin)) {
                return origin != null || other.hasFinishedRecords();
            }
            final Origin.Source source = origin.source();
            final Origin.Ancestor ofSource = lastSeen(cluster, source.clusterId());
            if (source.clusterId().equals(cluster.id())
                    || (ofSource != null && ofSource.lastPoint() >= source.point())) {
                return false;
            }
            other = find(source.clusterId());
        }
        return true;
    }

    /** Returns the last point of a backup whose records a cluster has got or given up, or null. */
    private Origin.@Nullable Ancestor lastSeen(ClusterBackup cluster, String id) {
        return Stream.concat(givenUpFor(cluster), cluster.ancestors().stream())
                .filter(each -> each.clusterId().equals(id))
                .max(Comparator.comparingLong(Origin.Ancestor::lastPoint))
                .orElse(null);
    }

    /** Of two clusters that were each given up for the other, the later decision holds. */
    private Stream<Origin.Ancestor> givenUpFor(ClusterBackup cluster) {
        return cluster.passedOver().stream().filter(each -> {
            final ClusterBackup other = find(each.clusterId());
            return other == null
                    || other.decidedMs() <= cluster.decidedMs()
                    || other.passedOver().stream()
                            .noneMatch(seen -> seen.clusterId().equals(cluster.id()));
        });
    }

    private boolean hasGrown(ClusterBackup cluster, Origin.Ancestor seen) {
        return cluster.hasPointAfter(seen)
                && !Objects.requireNonNull(cluster.last()).isUnchanged(endsAt(seen), seen.lastPoint());
    }

    /** Returns whether a backup may have records that its restore has not brought. */
    private boolean hasOwnRecords(ClusterBackup cluster, Origin origin) {
        final Point last = cluster.last();
        if (last == null || cluster.damage() != null) {
            return cluster.damage() != null;
        }
        final Baseline baseline = baselineOf(cluster, last);
        final Origin.Source source = origin.source();
        return baseline != null
                ? baseline.isExceededBy(last, name -> true)
                : !last.isUnchanged(source.ends() == Point.NO_ENDS ? endsAt(source.seen()) : source.ends(), 0);
    }

    /**
     * Returns a backup with records that a cluster lacks, or null. The cluster needs no backup of its own.
     *
     * @param isExclusive whether unrelated clusters count too, because the location belongs to one service
     */
    public @Nullable ClusterBackup aheadOf(String clusterId, boolean isExclusive) {
        final ClusterBackup own = get(clusterId);
        // Without its origin, a cluster's own parent would look unrelated.
        final boolean countsAll = isExclusive && own.originFailure() == null;
        return all().stream()
                .filter(other -> successorOf(other) == null && (countsAll || areRelated(own, other)))
                .filter(other -> lacks(own, other) && !hasOutlived(own, other))
                .findFirst()
                .orElse(null);
    }

    /**
     * A cluster that has made points since another stopped is no old volume, and hides nothing more by its next one.
     * The check reports the other's records.
     */
    private boolean hasOutlived(ClusterBackup own, ClusterBackup other) {
        final Point last = own.last();
        final Point otherLast = other.last();
        return last != null && otherLast != null && last.timeMs() > otherLast.timeMs() && successorOf(own) == null;
    }

    /** See {@code Backup.choose}. */
    public void choose(String clusterId) {
        final ClusterBackup own = get(clusterId);
        if (!ids.contains(clusterId)
                && own.origin() == null
                && !BackupStore.GENERATED_ID.matcher(clusterId).matches()) {
            throw new BackupException(
                    "that is not the whole id of a cluster: cluster=" + LogText.escape(clusterId) + ", clusters="
                            + NameLists.shorten(ids)
                            + "; give the id from the error, or from 'tidemark backup describe'",
                    null);
        }
        final List<String> contained = ended(own.ancestors());
        // The latest decision wins, also if this host's clock is behind.
        final long timeMs =
                all().stream().mapToLong(each -> each.decidedMs() + 1).reduce(System.currentTimeMillis(), Math::max);
        final List<Origin.Ancestor> givenUp = all().stream()
                .filter(each -> !contained.contains(each.id()))
                .map(each -> seen(each, each.last()))
                .toList();
        new Consent(timeMs, givenUp).write(store, clusterId);
    }

    /** Returns the nearest cluster that succeeds one, or null. */
    public @Nullable ClusterBackup successorOf(ClusterBackup cluster) {
        if (successors == null) {
            final Map<String, ClusterBackup> found = new HashMap<>();
            all().forEach(each -> passedOverBy(each).forEach(id -> found.putIfAbsent(id, each)));
            final Set<String> passedOver = Set.copyOf(found.keySet());
            all().stream()
                    .filter(each -> each.hasRestore() && !passedOver.contains(each.id()))
                    .sorted(Comparator.comparing(each -> each.ancestors().size()))
                    .forEach(each -> endedAncestorsOf(each).forEach(id -> found.putIfAbsent(id, each)));
            // Only the few that no decision has ended need a comparison of their records.
            final List<ClusterBackup> open = all().stream()
                    .filter(each -> !found.containsKey(each.id()) && each.isComplete() && !isCatchingUp(each))
                    .sorted(Comparator.comparing(ClusterBackup::updatedMs).reversed())
                    .toList();
            open.forEach(each -> open.stream()
                    .filter(other -> areRelated(other, each) && !lacks(other, each))
                    .filter(other -> lacks(each, other) || open.indexOf(other) < open.indexOf(each))
                    .forEach(other -> found.putIfAbsent(each.id(), other)));
            // Two clusters that were restored into each other succeed each other once their points are unreadable.
            successors = found.keySet().containsAll(ids) ? Map.of() : found;
        }
        return successors.get(cluster.id());
    }

    /** Returns the ids of a cluster's ancestors, without those that have made points since. */
    public List<String> endedAncestorsOf(ClusterBackup cluster) {
        return ended(cluster.ancestors());
    }

    /** Returns the ids of the backups that were given up for a cluster, unless they have continued or were chosen. */
    public List<String> passedOverBy(ClusterBackup cluster) {
        return ended(givenUpFor(cluster).toList()).stream()
                .filter(id -> ids.contains(id) && !id.equals(cluster.id()))
                .distinct()
                .toList();
    }

    private List<String> ended(List<Origin.Ancestor> seen) {
        return seen.stream()
                .filter(each -> !ids.contains(each.clusterId())
                        || !get(each.clusterId()).hasPointAfter(each))
                .map(Origin.Ancestor::clusterId)
                .toList();
    }

    /** Returns the clusters among which a restore into a cluster chooses, also those that are catching up. */
    public List<ClusterBackup> candidatesFor(String targetId) {
        final ClusterBackup own = find(targetId);
        final boolean prefersOwn = own != null && !isCatchingUp(own);
        return all().stream()
                .filter(each -> (prefersOwn && own != null && areRelated(each, own))
                        ? each.id().equals(targetId)
                        : successorOf(each) == null)
                .toList();
    }

    private static boolean areRelated(ClusterBackup one, ClusterBackup other) {
        final Set<String> family = new HashSet<>(Set.of(one.id()));
        one.ancestors().forEach(ancestor -> family.add(ancestor.clusterId()));
        return family.contains(other.id())
                || other.ancestors().stream().anyMatch(ancestor -> family.contains(ancestor.clusterId()));
    }

    /**
     * Returns the origin, without its time, that a cluster gets by a restore of another.
     *
     * @param isChosen whether the user has named that one, and so given up all others
     */
    public Origin originAfter(
            ClusterBackup restored, Point last, Origin.Source source, String targetId, boolean isChosen) {
        final List<ClusterBackup> line = lineOf(restored);
        final List<String> contained = endedAncestorsOf(restored);
        final Stream<Origin.Ancestor> ancestors =
                Stream.concat(Stream.of(seen(restored, last)), restored.ancestors().stream());
        // Earlier decisions must outlive the directories of the former clusters, which the user deletes.
        final Stream<Origin.Ancestor> passedOver = all().stream()
                .filter(each -> !each.equals(restored) && !contained.contains(each.id()))
                .filter(each -> isChosen || line.contains(successorOf(each)))
                .map(each -> seen(each, each.last()));
        return new Origin(0, source, toStore(ancestors, targetId), toStore(passedOver, targetId), null);
    }

    private static Origin.Ancestor seen(ClusterBackup cluster, @Nullable Point last) {
        return last == null
                ? new Origin.Ancestor(cluster.id(), -1, 0)
                : new Origin.Ancestor(cluster.id(), last.offset(), last.timeMs());
    }

    private static List<Origin.Ancestor> toStore(Stream<Origin.Ancestor> seen, String targetId) {
        return seen.filter(each -> !each.clusterId().equals(targetId))
                .limit(Origin.ANCESTORS_MAX)
                .toList();
    }

    /** Returns sentences on where a cluster's records came from. */
    public List<String> originNotes(ClusterBackup cluster) {
        final List<String> notes = new ArrayList<>();
        final BackupException failure = cluster.originFailure();
        if (failure != null) {
            notes.add("cluster " + cluster.id() + " counts as unrelated, because " + failure.getMessage());
        }
        final List<String> passedOver = passedOverBy(cluster);
        if (!passedOver.isEmpty()) {
            notes.add("cluster " + cluster.id() + " has passed over the backups of " + NameLists.shorten(passedOver)
                    + ", which may have other records; --cluster chooses one");
        }
        all().stream()
                .filter(other ->
                        successorOf(cluster) == null && successorOf(other) == null && areRelated(other, cluster))
                .filter(other -> lacks(cluster, other) && lacks(other, cluster))
                .forEach(other -> notes.add("the backup has forked: the clusters " + cluster.id() + " and " + other.id()
                        + " each have records that the other lacks"));
        final Origin origin = cluster.origin();
        if (origin == null) {
            return notes;
        }
        final String restored = "cluster " + cluster.id() + " was restored from cluster " + origin.parent();
        notes.addAll(omissionsOf(cluster, origin));
        if (!cluster.hasRestore()) {
            notes.add(restored + " at " + Instant.ofEpochMilli(origin.restoredMs())
                    + ", and has no complete point since then");
            return notes;
        }
        notes.add(restored + ", and continues it since " + Instant.ofEpochMilli(cluster.sinceMs()));
        final ClusterBackup parent = find(origin.parent());
        if (parent != null && parent.damage() != null) {
            notes.add("the backup of cluster " + parent.id() + " is damaged, so it may have had later points");
        }
        return notes;
    }

    /** Returns sentences on what the restore into a cluster did not take. */
    private List<String> omissionsOf(ClusterBackup cluster, Origin origin) {
        final List<String> notes = new ArrayList<>();
        final Origin.Source source = origin.source();
        final Origin.Ancestor parent = origin.ancestors().get(0);
        final boolean isEarlier = !source.clusterId().equals(parent.clusterId()) || source.point() < parent.lastPoint();
        if (isEarlier && find(parent.clusterId()) != null) {
            notes.add("the restore into cluster " + cluster.id() + " took the earlier point of "
                    + Instant.ofEpochMilli(source.timeMs()) + "; for the later records up to "
                    + Instant.ofEpochMilli(parent.lastPointMs()) + ", restore with --cluster " + parent.clusterId());
        }
        return notes;
    }

    /** Returns the end of a check's message about damage. Only a later, intact backup allows a deletion. */
    public String adviceOn(ClusterBackup damaged) {
        final ClusterBackup successor = successorOf(damaged);
        final Point last = damaged.last();
        final boolean mayBeFormer = all().stream()
                .filter(other -> !other.equals(damaged) && other.damage() == null)
                .filter(other -> other.hasRecords() && !isCatchingUp(other))
                .anyMatch(other -> other.equals(successor)
                        || (last != null
                                && Objects.requireNonNull(other.last()).timeMs()
                                        > Math.max(last.timeMs(), damaged.updatedMs())));
        return (successor == null ? alternativeTo(damaged) : "")
                + (mayBeFormer
                        ? ". No writer repairs the backup of a former cluster; if this is one, and you no longer"
                                + " need it, delete the directory " + damaged.location()
                        : "");
    }

    /** Returns the end of a message that offers the newest intact backup and the nearest intact ancestor, if any. */
    public String alternativeTo(ClusterBackup damaged) {
        final List<ClusterBackup> intact = all().stream()
                .filter(other -> !other.id().equals(damaged.id()) && other.damage() == null && other.hasRecords())
                .toList();
        final Stream<ClusterBackup> newest = intact.stream()
                .sorted(Comparator.comparing(this::isCatchingUp)
                        .thenComparing(
                                other -> Stream.ofNullable(successorOf(other)).anyMatch(intact::contains))
                        .thenComparing(ClusterBackup::updatedMs, Comparator.reverseOrder()))
                .limit(1);
        final List<String> offers = Stream.concat(
                        newest,
                        lineOf(damaged).stream().filter(intact::contains).limit(1))
                .distinct()
                .map(other -> "which ends at "
                        + Instant.ofEpochMilli(
                                Objects.requireNonNull(other.last()).timeMs()) + ", add --cluster " + other.id())
                .toList();
        return offers.isEmpty()
                ? ""
                : ". To restore the backup of another cluster instead, "
                        + String.join(". For that of its ancestor, ", offers);
    }
}
