package io.tidemark.backup.internal;

import io.tidemark.backup.BackupException;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whose backup a request restores:
 *
 * <ol>
 *   <li>The cluster that the marks of an unfinished restore or the request name.
 *   <li>Otherwise one of {@link History#candidatesFor}. Its ancestors serve earlier times, and topics that never had
 *       records in it.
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
        final List<Offer> searched = new ArrayList<>();
        history.candidatesFor(targetId).forEach(cluster -> searched.add(withAncestors(cluster)));
        final List<ClusterBackup> catchingUp =
                history.all().stream().filter(history::isCatchingUp).toList();
        if (searched.stream().allMatch(offer -> offer.picks().isEmpty())) {
            catchingUp.forEach(cluster -> searched.add(alone(cluster)));
            return theOnly(searched);
        }
        final Offer chosen = theOnly(searched);
        catchingUp.stream()
                .filter(cluster -> history.lineOf(cluster).contains(chosen.cluster()))
                .forEach(cluster -> chosen.notes()
                        .add("the backup of cluster " + cluster.id() + " is left out, because it has no complete"
                                + " point since its restore; --cluster chooses it"));
        return chosen;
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
                        + LogText.escape(id) + ", clusters=" + Selection.shorten(history.ids()) + "; " + advice,
                null);
    }

    private Offer theOnly(List<Offer> searched) {
        // The applications of a new cluster may have created the topics before the restore.
        final boolean anyHasRecords = searched.stream().anyMatch(Offer::hasRecords);
        // The two sides of a fork have the same past.
        final Map<List<String>, Offer> distinct = new LinkedHashMap<>();
        searched.stream()
                .filter(each ->
                        anyHasRecords ? each.hasRecords() : !each.picks().isEmpty())
                .sorted(Comparator.comparing(
                        each -> history.lineOf(each.cluster()).size()))
                .forEach(each -> distinct.putIfAbsent(each.sources(), each));
        final List<Offer> offers = List.copyOf(distinct.values());
        if (offers.isEmpty()) {
            throw new BackupException(
                    "the backup at " + history.location() + " lacks what was asked for: " + summarize(searched), null);
        }
        if (offers.size() > 1) {
            final String relations = offers.stream()
                    .flatMap(offer -> history.originNotes(offer.cluster()).stream())
                    .map(note -> "; " + note)
                    .collect(Collectors.joining());
            throw new BackupException(
                    "the backups of several clusters have the topics: " + summarize(offers) + relations
                            + "; choose one with --cluster",
                    null);
        }
        final Offer chosen = offers.get(0);
        chosen.notes().addAll(history.originNotes(chosen.cluster()));
        return chosen;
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
        final Offer former = offer(
                newest,
                Map.of(source, request.targets()),
                List.of("that time belongs to the former cluster " + source.id()));
        if (former.picks().isEmpty() && newest.damage() == null) {
            // The cluster may have had topics of its own before the restore.
            final Offer own = alone(newest);
            return own.hasRecords() ? own : former;
        }
        return former;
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
            return point != null && cluster.hasRestoreAt(point);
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

    /** Returns the ancestors that the target gets by restoring an offer, or none if it continues no other cluster. */
    List<Origin.Ancestor> ancestorsAfter(Offer offer) {
        if (!request.targets().isEmpty()) {
            return List.of();
        }
        final ClusterBackup restored = continuedBy(offer);
        final Point last = request.until() == null ? offer.picks().get(0).point() : restored.last();
        return last == null || restored.id().equals(targetId)
                ? List.of()
                : history.ancestorsAfter(restored, last, targetId);
    }

    /** A restore of an ancestor's time replaces the newest cluster too, but its marks name only that ancestor. */
    private ClusterBackup continuedBy(Offer offer) {
        if (marks.isEmpty() || request.until() == null || !request.cluster().isEmpty()) {
            return offer.cluster();
        }
        final List<ClusterBackup> heirs = history.candidatesFor(targetId).stream()
                .filter(each -> history.lineOf(each).contains(offer.cluster()))
                .toList();
        return heirs.size() == 1 ? heirs.get(0) : offer.cluster();
    }
}
