package io.tidemark.backup.internal;

import io.tidemark.backup.BackupException;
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

    /** Returns whether a cluster's backup still lacks records that were restored from another one at the location. */
    boolean isCatchingUp(ClusterBackup cluster) {
        return cluster.damage() == null
                && !cluster.hasRestore()
                && lineOf(cluster).size() > 1;
    }

    /** Returns the nearest cluster that succeeds one, or null. */
    @Nullable
    ClusterBackup successorOf(ClusterBackup cluster) {
        if (successors == null) {
            final Map<String, ClusterBackup> found = new HashMap<>();
            all().stream()
                    .filter(ClusterBackup::hasRestore)
                    .sorted(Comparator.comparing(each -> ancestorsOf(each).size()))
                    .forEach(each -> ancestorsOf(each).stream()
                            .filter(ancestor -> !hasContinued(ancestor))
                            .forEach(ancestor -> found.putIfAbsent(ancestor.clusterId(), each)));
            // Two clusters that were restored into each other succeed each other once their points are unreadable.
            successors = found.keySet().containsAll(ids) ? Map.of() : found;
        }
        return successors.get(cluster.id());
    }

    private boolean hasContinued(Origin.Ancestor seen) {
        final ClusterBackup now = find(seen.clusterId());
        return now != null
                && (now.hasPointAfter(seen)
                        || (now.isLeased() && !areWritersSilent && now.updatedMs() != seen.silentSinceMs()));
    }

    /** Returns the clusters among which a restore into a cluster chooses. */
    List<ClusterBackup> candidatesFor(String targetId) {
        final ClusterBackup own = find(targetId);
        final boolean prefersOwn = own != null && !isCatchingUp(own);
        return all().stream()
                .filter(each -> (prefersOwn && own != null && areRelated(each, own))
                        ? each.id().equals(targetId)
                        : (!isCatchingUp(each) && successorOf(each) == null))
                .toList();
    }

    private static boolean areRelated(ClusterBackup one, ClusterBackup other) {
        final Set<String> family = new HashSet<>(Set.of(one.id()));
        ancestorsOf(one).forEach(ancestor -> family.add(ancestor.clusterId()));
        return family.contains(other.id())
                || ancestorsOf(other).stream().anyMatch(ancestor -> family.contains(ancestor.clusterId()));
    }

    /** Returns the ancestors that a cluster gets by a restore of another. */
    List<Origin.Ancestor> ancestorsAfter(ClusterBackup restored, Point last, String targetId) {
        final Origin.Ancestor parent = new Origin.Ancestor(restored.id(), last.offset(), last.timeMs(), 0);
        return Stream.concat(Stream.of(parent), ancestorsOf(restored).stream())
                .filter(ancestor -> !ancestor.clusterId().equals(targetId))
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

    /** Returns the end of a message that offers another cluster's backup instead of a damaged one, or nothing. */
    String alternativeTo(ClusterBackup damaged) {
        final Stream<ClusterBackup> newestFirst = all().stream()
                .sorted(Comparator.comparing(ClusterBackup::updatedMs).reversed());
        return Stream.concat(lineOf(damaged).stream(), newestFirst)
                .filter(other -> !other.id().equals(damaged.id()) && other.damage() == null && other.hasRecords())
                .findFirst()
                .map(other -> ". To restore the backup of another cluster instead, which ends at "
                        + Instant.ofEpochMilli(
                                Objects.requireNonNull(other.last()).timeMs()) + ", add --cluster " + other.id())
                .orElse("");
    }
}
