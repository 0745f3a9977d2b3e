package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.Baseline;
import io.tidemark.backup.internal.store.ClusterBackup;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Origin;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.PointTimes;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.text.LogText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whose backup a request restores:
 *
 * <ol>
 *   <li>The cluster that the marks of an unfinished restore or the request name.
 *   <li>Otherwise one of {@link History#candidatesFor}. Its ancestors serve earlier times, and topics that never had
 *       records in it. One that is catching up counts only if it has requested records beyond its {@link Baseline}.
 *   <li>If several of those have records, the user must choose.
 * </ol>
 */
final class Choice {
    /**
     * What a cluster and its ancestors have for the request.
     *
     * @param parts one for each journal, newest first
     */
    record Offer(ClusterBackup cluster, List<Selection> parts, List<String> notes) {
        /** Returns the topics sorted by name, or none unless all were found. */
        List<Selection.Pick> picks() {
            return parts.stream().anyMatch(part -> part.picks().isEmpty())
                    ? List.of()
                    : parts.stream()
                            .flatMap(part -> part.picks().stream())
                            .sorted(Comparator.comparing(pick -> pick.topic().name()))
                            .toList();
        }

        private boolean hasRecords() {
            return picks().stream().anyMatch(pick -> pick.topic().extent() > 0);
        }

        /** Returns whether it has records beside those of an unfinished restore. Old offsets may have old marks. */
        private boolean hasOwnRecords() {
            return picks().stream()
                    .filter(pick -> pick.topic().extent() > 0)
                    .anyMatch(pick -> !pick.topic().wasBeingRestored()
                            || pick.point().groupsBehind().findAny().isPresent());
        }

        private List<String> sources() {
            return picks().stream().map(Selection.Pick::clusterId).toList();
        }
    }

    private final History history;
    private final RestoreRequest request;
    private final Map<String, RestoreMark> marks;
    private final String targetId;

    /** {@code marks} are those of this request, by target. */
    Choice(History history, RestoreRequest request, Map<String, RestoreMark> marks, String targetId) {
        this.history = history;
        this.request = request;
        this.marks = marks;
        this.targetId = targetId;
    }

    Offer make() {
        if (!marks.isEmpty()) {
            return theOnly(List.of(resumed()));
        }
        if (!request.cluster().isEmpty()) {
            return theOnly(named().stream().map(this::alone).toList());
        }
        final List<ClusterBackup> candidates = new ArrayList<>(history.candidatesFor(targetId));
        candidates.removeIf(cluster -> history.isCatchingUp(cluster) && !isAhead(cluster));
        final List<String> replaced = candidates.stream()
                .filter(history::isCatchingUp)
                .flatMap(cluster -> history.endedAncestorsOf(cluster).stream())
                .toList();
        candidates.removeIf(cluster -> replaced.contains(cluster.id()));
        final List<Offer> searched = new ArrayList<>();
        candidates.forEach(cluster -> searched.add(withAncestors(cluster)));
        final List<ClusterBackup> catchingUp =
                history.all().stream().filter(history::isCatchingUp).toList();
        if (searched.stream().allMatch(offer -> offer.picks().isEmpty())) {
            catchingUp.stream()
                    .filter(cluster -> !replaced.contains(cluster.id()))
                    .forEach(cluster -> searched.add(alone(cluster)));
            return theOnly(searched);
        }
        final Offer chosen = theOnly(searched);
        // A restore of all topics has only one point.
        (request.targets().isEmpty() ? chosen.picks().subList(0, 1) : chosen.picks()).forEach(this::requireWhole);
        catchingUp.stream()
                .filter(cluster -> !cluster.equals(chosen.cluster())
                        && history.lineOf(cluster).contains(chosen.cluster()))
                .forEach(cluster -> chosen.notes()
                        .add("the backup of cluster " + cluster.id() + " is left out, because it has no complete"
                                + " point since its restore; --cluster chooses it"));
        return chosen;
    }

    /** Returns whether a cluster that is catching up has requested records that its restore has not brought. */
    private boolean isAhead(ClusterBackup cluster) {
        final Point last = cluster.last();
        return last != null
                && (request.until() == null ? exceeds(history.baselineOf(cluster, last), last) : hasBegun(cluster));
    }

    private boolean exceeds(@Nullable Baseline baseline, Point point) {
        return baseline != null
                && baseline.isExceededBy(
                        point,
                        name -> request.targets().isEmpty() || request.targets().containsKey(name));
    }

    /** Asks if an incomplete point and the point that was restored each have records that the other lacks. */
    private void requireWhole(Selection.Pick pick) {
        final Baseline baseline = pick.baselineIn(history);
        if (baseline == null || !exceeds(baseline, pick.point())) {
            return;
        }
        final boolean isWhole = request.targets().isEmpty()
                ? baseline.isContainedIn(pick.point())
                : baseline.isContainedIn(pick.point(), pick.topic().name());
        if (!isWhole) {
            final List<ClusterBackup> line =
                    history.lineOf(history.matching(pick.clusterId()).get(0));
            throw new BackupException(
                    "the backup of cluster " + pick.clusterId() + " has new records, but its incomplete point of "
                            + Instant.ofEpochMilli(pick.point().timeMs()) + " may lack restored ones of the former"
                            + " cluster " + line.get(1).id()
                            + "; choose one with --cluster, or restore each topic with --topic",
                    null);
        }
    }

    private List<ClusterBackup> named() {
        final List<ClusterBackup> found = history.matching(request.cluster());
        if (found.isEmpty()) {
            throw noSuchCluster(request.cluster(), "choose one of them");
        }
        return found;
    }

    private BackupException noSuchCluster(String id, String advice) {
        return new BackupException(
                "the location has no backup of that cluster: location=" + history.location() + ", cluster="
                        + LogText.escape(id) + ", clusters=" + NameLists.shorten(history.ids()) + "; " + advice,
                null);
    }

    private Offer theOnly(List<Offer> searched) {
        // The applications of a new cluster may have created the topics before the restore.
        final boolean anyHasRecords = searched.stream().anyMatch(Offer::hasRecords);
        final List<Offer> halfRestored = searched.stream().anyMatch(Offer::hasOwnRecords)
                ? searched.stream()
                        .filter(each -> each.hasRecords() && !each.hasOwnRecords())
                        .toList()
                : List.of();
        // The two sides of a fork have the same past.
        final Map<List<String>, Offer> distinct = new LinkedHashMap<>();
        searched.stream()
                .filter(each ->
                        anyHasRecords ? each.hasRecords() : !each.picks().isEmpty())
                .filter(each -> !halfRestored.contains(each))
                .sorted(Comparator.comparing(
                        each -> history.lineOf(each.cluster()).size()))
                .forEach(each -> distinct.putIfAbsent(each.sources(), each));
        final List<Offer> offers = List.copyOf(distinct.values());
        if (offers.isEmpty()) {
            throw new BackupException(
                    "the backup at " + history.location() + " lacks what was asked for: " + summarize(searched)
                            + relationsOf(searched),
                    null);
        }
        if (offers.size() > 1) {
            throw new BackupException(
                    "the backups of several clusters have the topics: " + summarize(offers) + relationsOf(offers)
                            + "; choose one with --cluster",
                    null);
        }
        final Offer chosen = offers.get(0);
        chosen.notes().addAll(history.originNotes(chosen.cluster()));
        halfRestored.forEach(each -> chosen.notes()
                .add("the backup of cluster " + each.cluster().id()
                        + " is left out, because it has only the records of an unfinished"
                        + " restore; --cluster chooses it"));
        return chosen;
    }

    private String relationsOf(List<Offer> offers) {
        return offers.stream()
                .flatMap(offer -> history.originNotes(offer.cluster()).stream())
                .distinct()
                .map(note -> "; " + note)
                .collect(Collectors.joining());
    }

    private static String summarize(List<Offer> offers) {
        return offers.stream()
                .flatMap(offer -> offer.parts().stream())
                .map(part -> "cluster " + part.clusterId() + " " + part.summary())
                .distinct()
                .collect(Collectors.joining("; "));
    }

    private Offer resumed() {
        final RestoreMark first = marks.values().iterator().next();
        if (request.targets().isEmpty()) {
            return alone(clusterOf(first));
        }
        final Map<ClusterBackup, Map<String, String>> sources = new LinkedHashMap<>();
        request.targets()
                .forEach((name, target) -> sources.computeIfAbsent(
                                clusterOf(marks.getOrDefault(target, first)), source -> new TreeMap<>())
                        .put(name, target));
        return offer(clusterOf(first), sources, List.of());
    }

    private ClusterBackup clusterOf(RestoreMark mark) {
        final ClusterBackup cluster = history.find(mark.clusterId());
        if (cluster == null) {
            throw noSuchCluster(mark.clusterId(), "delete the unfinished topics " + marks.keySet());
        }
        return cluster;
    }

    private Offer alone(ClusterBackup cluster) {
        return offer(cluster, Map.of(cluster, request.targets()), List.of());
    }

    private Offer withAncestors(ClusterBackup cluster) {
        final List<ClusterBackup> line = history.lineOf(cluster);
        if (request.until() != null) {
            return atTime(line);
        }
        // A restore of all topics must not bring back those that the cluster has deleted or emptied.
        if (request.targets().isEmpty() || cluster.damage() != null) {
            return alone(cluster);
        }
        final Map<ClusterBackup, Map<String, String>> sources = new TreeMap<>(Comparator.comparing(line::indexOf));
        final List<String> notes = new ArrayList<>();
        new TreeMap<>(request.targets()).forEach((name, target) -> {
            final ClusterBackup source = line.stream()
                    .filter(each -> each.extentOf(name) > 0)
                    .findFirst()
                    .or(() -> line.stream()
                            .filter(each -> each.extentOf(name) == 0)
                            .findFirst())
                    .orElse(cluster);
            sources.computeIfAbsent(source, each -> new TreeMap<>()).put(name, target);
            if (!source.equals(cluster)) {
                notes.add("the backup of cluster " + cluster.id() + " has no records of " + name
                        + ", so that topic comes from the former cluster " + source.id());
            }
        });
        return offer(cluster, sources, notes);
    }

    private Offer atTime(List<ClusterBackup> line) {
        final ClusterBackup newest = line.get(0);
        final ClusterBackup source = line.stream()
                .filter(each -> each.equals(line.get(line.size() - 1)) || hasBegun(each))
                .findFirst()
                .orElseThrow();
        if (source.equals(newest)) {
            return alone(newest);
        }
        final Offer former = offer(newest, Map.of(source, request.targets()), List.of());
        if (former.picks().isEmpty() && newest.damage() == null) {
            // The cluster may have had topics of its own before the restore.
            final Offer own = alone(newest);
            return own.hasRecords() ? own : former;
        }
        former.picks().stream()
                .findFirst()
                .ifPresent(pick -> former.notes().add(noteOnFormer(newest, source, pick.point())));
        return former;
    }

    private String noteOnFormer(ClusterBackup newest, ClusterBackup source, Point point) {
        final List<String> missing = Objects.requireNonNull(newest.origin()).ancestors().stream()
                .map(Origin.Ancestor::clusterId)
                .takeWhile(id -> !id.equals(source.id()))
                .filter(id -> history.find(id) == null)
                .toList();
        final boolean isLast =
                point.offset() == Objects.requireNonNull(source.last()).offset();
        return "for that time, the restore takes the point of " + Instant.ofEpochMilli(point.timeMs())
                + " from the former cluster " + source.id()
                + (isLast && !missing.isEmpty()
                        ? "; the time may belong to the later clusters " + NameLists.shorten(missing)
                                + ", whose backups are missing"
                        : "");
    }

    /** Returns whether a cluster had taken over from its ancestors at the requested time. */
    private boolean hasBegun(ClusterBackup cluster) {
        final Origin origin = cluster.origin();
        if (origin == null) {
            return true;
        }
        // The former writer and the restore agree that the time is earlier, whatever this cluster's writer has stored.
        if (request.untilMs() <= origin.ancestors().get(0).lastPointMs() && request.untilMs() < origin.restoredMs()) {
            return false;
        }
        if (cluster.hasRestore() && request.untilMs() >= cluster.sinceMs()) {
            return true;
        }
        if (cluster.last() == null) {
            return false;
        }
        // The time in the origin may come from a clock that was ahead.
        try (JournalReader reader = cluster.open()) {
            final Point point = PointTimes.at(reader, request.untilMs(), true);
            return point != null && (cluster.hasRestoreAt(point) || exceeds(history.baselineOf(cluster, point), point));
        }
    }

    private Offer offer(ClusterBackup cluster, Map<ClusterBackup, Map<String, String>> sources, List<String> notes) {
        final List<Selection> parts = new ArrayList<>();
        sources.forEach((source, targets) -> parts.add(search(source, targets)));
        final List<String> all = new ArrayList<>();
        parts.forEach(part -> all.addAll(part.notes()));
        all.addAll(notes);
        return new Offer(cluster, parts, all);
    }

    private Selection search(ClusterBackup source, Map<String, String> targets) {
        final BackupException damage = source.damage();
        if (damage != null && source.last() == null) {
            throw withAlternative(source, damage);
        }
        try (JournalReader reader = source.open()) {
            return Selection.search(reader, source.id(), request, targets, marks);
        } catch (BackupException e) {
            throw damage == null ? e : withAlternative(source, e);
        }
    }

    private BackupException withAlternative(ClusterBackup damaged, BackupException failure) {
        return new BackupException(
                "cluster " + damaged.id() + ": " + failure.getMessage() + history.alternativeTo(damaged),
                failure.getCause());
    }

    /** Returns the origin that the target gets by restoring an offer, or null if it continues no other cluster. */
    @Nullable
    Origin originAfter(Offer offer) {
        if (!request.targets().isEmpty()) {
            return null;
        }
        final ClusterBackup restored = continuedBy(offer);
        final Selection.Pick pick = offer.picks().get(0);
        final Point point = pick.point();
        final Point last = request.until() == null ? point : restored.last();
        final Origin.Source source = new Origin.Source(pick.clusterId(), point.offset(), point.timeMs(), point.ends());
        return last == null || restored.id().equals(targetId)
                ? null
                : history.originAfter(
                        restored, last, source, targetId, !request.cluster().isEmpty());
    }

    /** A restore of an ancestor's time replaces the newest cluster too, but its marks name only that ancestor. */
    private ClusterBackup continuedBy(Offer offer) {
        if (marks.isEmpty() || request.until() == null || !request.cluster().isEmpty()) {
            return offer.cluster();
        }
        final List<ClusterBackup> heirs = history.candidatesFor(targetId).stream()
                .filter(each ->
                        !history.isCatchingUp(each) && history.lineOf(each).contains(offer.cluster()))
                .toList();
        return heirs.size() == 1 ? heirs.get(0) : offer.cluster();
    }
}
