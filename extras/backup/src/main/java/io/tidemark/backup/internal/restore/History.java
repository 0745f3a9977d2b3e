package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.ClusterBackup;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.Point;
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
 * How the clusters of a location are related. Q <em>succeeds</em> P if Q's {@link Origin} names P, Q's backup has the
 * restored records, and P has neither a later point nor a lease. If P has one, the two have <em>forked</em>. Each
 * reader decides that anew, so a living P disproves a succession with its next point. Reads each cluster at most once.
 */
final class History {
    private final BackupStore store;
    private final List<String> ids;
    private final boolean areWritersSilent;
    private final Map<String, ClusterBackup> read = new HashMap<>();
    private final Map<String, Baseline> baselines = new HashMap<>();
    private @Nullable Map<String, ClusterBackup> successors;

    /**
     * Reads nothing yet.
     *
     * @param areWritersSilent whether the caller has waited for the writers, so that their leases do not count
     */
    History(BackupStore store, List<String> ids, boolean areWritersSilent) {
        this.store = store;
        this.ids = ids;
        this.areWritersSilent = areWritersSilent;
    }

    String location() {
        return store.location();
    }

    List<String> ids() {
        return ids;
    }

    List<ClusterBackup> all() {
        return matching("");
    }

    List<ClusterBackup> matching(String prefix) {
        return ids.stream().filter(id -> id.startsWith(prefix)).map(this::get).toList();
    }

    @Nullable
    ClusterBackup find(String id) {
        return read.containsKey(id) || ids.contains(id) ? get(id) : null;
    }

    private ClusterBackup get(String id) {
        return read.computeIfAbsent(id, unread -> new ClusterBackup(store, id));
    }

    private static List<Origin.Ancestor> ancestorsOf(ClusterBackup cluster) {
        final Origin origin = cluster.origin();
        return origin == null ? List.of() : origin.ancestors();
    }

    /** Returns a cluster and then its ancestors, without those whose directories were deleted. */
    List<ClusterBackup> lineOf(ClusterBackup cluster) {
        final Stream<ClusterBackup> ancestors =
                ancestorsOf(cluster).stream().flatMap(ancestor -> Stream.ofNullable(find(ancestor.clusterId())));
        return Stream.concat(Stream.of(cluster), ancestors).toList();
    }

    /** Returns whether a cluster has no complete point since it was restored from another one at the location. */
    boolean isCatchingUp(ClusterBackup cluster) {
        return cluster.damage() == null
                && !cluster.hasRestore()
                && lineOf(cluster).size() > 1;
    }

    /** Returns what was restored into a cluster, or null if its point needs no comparison with that. */
    @Nullable
    Baseline baselineOf(ClusterBackup cluster, Point point) {
        final Origin origin = cluster.origin();
        return origin == null || cluster.hasRestoreAt(point) || lineOf(cluster).size() == 1
                ? null
                : baselines.computeIfAbsent(cluster.id(), id -> new Baseline(pointOf(origin.source())));
    }

    @Nullable
    Baseline baselineOf(Selection.Pick pick) {
        return baselineOf(get(pick.clusterId()), pick.point());
    }

    private @Nullable Point pointOf(Origin.Source source) {
        try (JournalReader reader = new JournalReader(store, source.clusterId())) {
            final Point point = reader.at(source.point());
            // The offsets start again if a writer finds its directory deleted.
            return point.timeMs() == source.timeMs() ? point : null;
        } catch (BackupException expiredOrDamaged) {
            return null;
        }
    }

    /** Returns the nearest cluster that succeeds one, or null. */
    @Nullable
    ClusterBackup successorOf(ClusterBackup cluster) {
        if (successors == null) {
            final Map<String, ClusterBackup> found = new HashMap<>();
            all().forEach(each -> passedOverBy(each).forEach(id -> found.putIfAbsent(id, each)));
            final Set<String> passedOver = Set.copyOf(found.keySet());
            all().stream()
                    .filter(each -> each.hasRestore() && !passedOver.contains(each.id()))
                    .sorted(Comparator.comparing(each -> ancestorsOf(each).size()))
                    .forEach(each -> endedAncestorsOf(each).forEach(id -> found.putIfAbsent(id, each)));
            // Two clusters that were restored into each other succeed each other once their points are unreadable.
            successors = found.keySet().containsAll(ids) ? Map.of() : found;
        }
        return successors.get(cluster.id());
    }

    /** Returns the ids of a cluster's ancestors, without those from which it has forked. */
    List<String> endedAncestorsOf(ClusterBackup cluster) {
        return ended(ancestorsOf(cluster));
    }

    /** Returns the ids of the backups that a cluster's restore has passed over, unless they have continued. */
    List<String> passedOverBy(ClusterBackup cluster) {
        final Origin origin = cluster.origin();
        return origin == null
                ? List.of()
                : ended(origin.passedOver()).stream().filter(ids::contains).toList();
    }

    private List<String> ended(List<Origin.Ancestor> seen) {
        return seen.stream()
                .filter(each -> !hasContinued(each))
                .map(Origin.Ancestor::clusterId)
                .toList();
    }

    private boolean hasContinued(Origin.Ancestor seen) {
        final ClusterBackup now = find(seen.clusterId());
        return now != null
                && (now.hasPointAfter(seen)
                        || (now.isLeased() && !areWritersSilent && now.updatedMs() != seen.silentSinceMs()));
    }

    /** Returns the clusters among which a restore into a cluster chooses, also those that are catching up. */
    List<ClusterBackup> candidatesFor(String targetId) {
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
        ancestorsOf(one).forEach(ancestor -> family.add(ancestor.clusterId()));
        return family.contains(other.id())
                || ancestorsOf(other).stream().anyMatch(ancestor -> family.contains(ancestor.clusterId()));
    }

    /** Returns the origin, without its time, that a cluster gets by a restore of another. */
    Origin originAfter(ClusterBackup restored, Point last, Origin.Source source, String targetId) {
        final List<ClusterBackup> line = lineOf(restored);
        final Stream<Origin.Ancestor> ancestors =
                Stream.concat(Stream.of(seen(restored, last)), ancestorsOf(restored).stream());
        // Otherwise each later restore would fail on the same damage, or ask the same question.
        final Stream<Origin.Ancestor> passedOver = all().stream()
                .filter(each -> each.damage() != null || (isCatchingUp(each) && areRelated(each, restored)))
                .filter(each -> !line.contains(each))
                .map(each -> seen(each, each.last()));
        return new Origin(0, source, toStore(ancestors, targetId), toStore(passedOver, targetId), null);
    }

    private static Origin.Ancestor seen(ClusterBackup cluster, @Nullable Point last) {
        return last == null
                ? new Origin.Ancestor(cluster.id(), -1, 0, 0)
                : new Origin.Ancestor(cluster.id(), last.offset(), last.timeMs(), 0);
    }

    private List<Origin.Ancestor> toStore(Stream<Origin.Ancestor> seen, String targetId) {
        return seen.filter(each -> !each.clusterId().equals(targetId))
                .limit(Origin.ANCESTORS_MAX)
                .map(this::withSilence)
                .toList();
    }

    private Origin.Ancestor withSilence(Origin.Ancestor seen) {
        final ClusterBackup now = areWritersSilent ? find(seen.clusterId()) : null;
        return now == null
                ? seen
                : new Origin.Ancestor(seen.clusterId(), seen.lastPoint(), seen.lastPointMs(), now.updatedMs());
    }

    /** Returns sentences on where a cluster's records came from. */
    List<String> originNotes(ClusterBackup cluster) {
        final List<String> notes = new ArrayList<>();
        final BackupException failure = cluster.originFailure();
        if (failure != null) {
            notes.add("cluster " + cluster.id() + " counts as unrelated, because " + failure.getMessage());
        }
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
        origin.ancestors().stream()
                .filter(this::hasContinued)
                .findFirst()
                .ifPresent(seen -> notes.add(forkOf(cluster, seen)));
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
        final List<String> passedOver = passedOverBy(cluster);
        if (!passedOver.isEmpty()) {
            notes.add("the restore into cluster " + cluster.id() + " passed over the damaged or incomplete backups of "
                    + NameLists.shorten(passedOver) + ", which may have other records; --cluster chooses one");
        }
        return notes;
    }

    private String forkOf(ClusterBackup cluster, Origin.Ancestor seen) {
        final boolean hasPoints = Objects.requireNonNull(find(seen.clusterId())).hasPointAfter(seen);
        return "the backup has forked: cluster " + cluster.id() + " descends from cluster " + seen.clusterId()
                + (hasPoints ? ", which has made later points" : ", whose writer still has its lease");
    }

    /** Returns a sentence for each cluster that has forked from this one. */
    List<String> forksFrom(ClusterBackup cluster) {
        return all().stream()
                .filter(ClusterBackup::hasRestore)
                .flatMap(other -> ancestorsOf(other).stream()
                        .filter(seen -> seen.clusterId().equals(cluster.id()) && hasContinued(seen))
                        .map(seen -> forkOf(other, seen)))
                .toList();
    }

    /** Returns the end of a check's message about damage. Only a later, intact backup allows a deletion. */
    String adviceOn(ClusterBackup damaged) {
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
    String alternativeTo(ClusterBackup damaged) {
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
