package io.tidemark.backup.internal;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.text.LogText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What one cluster's journal offers for a request. */
final class Selection {
    private static final int NAMES_SHOWN = 10;

    /** A topic of a point, and its name in the cluster. */
    record Pick(Point point, TopicBackup topic, String target) {}

    private final String clusterId;
    private final RestoreRequest request;
    private final Map<String, RestoreMark> marks;
    private final List<Pick> picks = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final Map<Long, Point> points = new HashMap<>();
    /** Why the journal cannot serve the request, or else when its last point was made. */
    private String summary = "";

    private Selection(String clusterId, RestoreRequest request, Map<String, RestoreMark> marks) {
        this.clusterId = clusterId;
        this.request = request;
        this.marks = marks;
    }

    /** Finds the one journal that has the topics. {@code marks} are those of this request, by target. */
    static Selection find(BackupStore store, RestoreRequest request, Map<String, RestoreMark> marks) {
        final List<String> all = store.requireClusters();
        final String prefix =
                marks.values().stream().map(RestoreMark::clusterId).findAny().orElse(request.cluster());
        final List<Selection> searched = new ArrayList<>();
        for (String clusterId : all) {
            if (clusterId.startsWith(prefix)) {
                try (JournalReader reader = new JournalReader(store, clusterId)) {
                    searched.add(new Selection(clusterId, request, marks).search(reader));
                }
            }
        }
        if (searched.isEmpty()) {
            throw new BackupException(
                    "the location has no backup of that cluster: location=" + store.location() + ", cluster="
                            + LogText.escape(prefix) + ", clusters=" + shorten(all) + "; "
                            + (marks.isEmpty()
                                    ? "choose one of them"
                                    : "delete the unfinished topics " + marks.keySet()),
                    null);
        }
        // The applications of a new cluster may have created the topics before the restore.
        final boolean anyHasRecords = searched.stream().anyMatch(Selection::hasRecords);
        final List<Selection> offers = searched.stream()
                .filter(each -> anyHasRecords ? each.hasRecords() : !each.picks.isEmpty())
                .toList();
        if (offers.size() == 1) {
            return offers.get(0);
        }
        throw new BackupException(
                offers.isEmpty()
                        ? "the backup at " + store.location() + " lacks what was asked for: " + summarize(searched)
                        : "the backups of several clusters have the topics: " + summarize(offers)
                                + "; choose one with --cluster",
                null);
    }

    private static String summarize(List<Selection> selections) {
        return selections.stream()
                .map(each -> "cluster " + each.clusterId + " " + each.summary)
                .collect(Collectors.joining("; "));
    }

    static String shorten(List<String> names) {
        return names.size() <= NAMES_SHOWN
                ? names.toString()
                : names.subList(0, NAMES_SHOWN) + " and " + (names.size() - NAMES_SHOWN) + " more";
    }

    String clusterId() {
        return clusterId;
    }

    /** Returns the topics, sorted by name. */
    List<Pick> picks() {
        return picks;
    }

    List<String> notes() {
        return notes;
    }

    private boolean hasRecords() {
        return picks.stream().anyMatch(pick -> pick.topic.extent() > 0);
    }

    private Selection search(JournalReader reader) {
        final Point last = reader.last(true);
        if (last == null) {
            summary = "has no restore point that can be read";
            return this;
        }
        final BackupDescription backup = reader.describe(last);
        final Point point = request.targets().isEmpty() && !marks.isEmpty()
                ? reader.at(marks.values().iterator().next().point())
                : PointTimes.at(reader, request.untilMs(), request.acceptsLoss());
        if (point == null) {
            summary = "has restore points only from " + backup.firstPoint() + " to " + backup.lastPoint();
            return this;
        }
        points.put(point.offset(), point);
        summary = "has points up to " + backup.lastPoint();
        if (request.targets().isEmpty()) {
            pickAll(point);
        } else if (!new TreeMap<>(request.targets())
                .entrySet().stream().allMatch(entry -> pick(reader, point, entry.getKey(), entry.getValue()))) {
            picks.clear();
        }
        final List<String> unfinished = picks.stream()
                .filter(pick -> pick.topic.wasBeingRestored())
                .map(pick -> pick.topic.name())
                .toList();
        if (!unfinished.isEmpty()) {
            notes.add("at this point, a restore of " + shorten(unfinished) + " was unfinished, so their records,"
                    + " settings and groups may be incomplete");
        }
        picks.sort(Comparator.comparing(pick -> pick.topic.name()));
        return this;
    }

    private void pickAll(Point point) {
        point.topics().forEach(topic -> picks.add(new Pick(point, topic, topic.name())));
        // A topic of the same name may be a new one instead of the restored one.
        final List<String> names = point.deleted().stream()
                .filter(earlier -> Stream.ofNullable(point.topic(earlier.name()))
                        .noneMatch(topic -> topic.extent() >= earlier.extent()))
                .map(Point.Deleted::name)
                .distinct()
                .toList();
        final String deleted = shorten(names);
        if (picks.isEmpty()) {
            summary = "has no topic at " + Instant.ofEpochMilli(point.timeMs()) + ", and the deleted topics " + deleted
                    + "; choose an earlier point with --until-time";
        } else if (!names.isEmpty()) {
            notes.add("only earlier points have the deleted topics " + deleted + "; restore them with --topic");
        }
        if (!point.excluded().isEmpty()) {
            notes.add("the backup leaves out the topics that match " + LogText.escape(point.excluded()));
        }
    }

    /** Returns whether a topic of that name was found. */
    private boolean pick(JournalReader reader, Point point, String name, String target) {
        final RestoreMark mark = marks.get(target);
        final List<Point.Deleted> earlier = point.deleted().stream()
                .filter(topic -> topic.name().equals(name))
                .toList();
        final Point chosen = mark != null
                ? at(reader, mark.point())
                : request.until() != null ? point : at(reader, lastPointOf(name, point, earlier));
        earlier.stream()
                .filter(topic -> topic.point() < chosen.offset())
                .findFirst()
                .ifPresent(topic -> notes.add("an earlier topic named " + name
                        + " was deleted; restore that one with --until-time " + Instant.ofEpochMilli(topic.timeMs())));
        final TopicBackup topic = chosen.topic(name);
        if (topic == null) {
            summary = "has no topic " + name + " at " + Instant.ofEpochMilli(point.timeMs())
                    + (notes.isEmpty() ? ", but has " + shorten(namesIn(point)) : "; " + String.join("; ", notes));
            return false;
        }
        picks.add(new Pick(chosen, topic, target));
        return true;
    }

    private static List<String> namesIn(Point point) {
        return Stream.concat(
                        point.topics().stream().map(TopicBackup::name),
                        point.deleted().stream().map(Point.Deleted::name))
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Chooses among the topics that had a name. An application may have created a deleted topic again, so the newest
     * one with records counts only if no earlier one was larger.
     */
    private static long lastPointOf(String name, Point last, List<Point.Deleted> earlier) {
        final List<Point.Deleted> all = new ArrayList<>(earlier);
        final TopicBackup current = last.topic(name);
        if (current != null) {
            all.add(0, new Point.Deleted(name, current.id(), last.offset(), last.timeMs(), current.extent()));
        }
        final List<Point.Deleted> used =
                all.stream().filter(topic -> topic.extent() > 0).toList();
        if (used.isEmpty()) {
            return all.isEmpty() ? last.offset() : all.get(0).point();
        }
        if (used.stream().anyMatch(topic -> topic.extent() > used.get(0).extent())) {
            final List<String> choices = used.stream()
                    .map(topic -> "--until-time " + Instant.ofEpochMilli(topic.timeMs()) + " (offsets=" + topic.extent()
                            + ")")
                    .toList();
            throw new BackupException(
                    "several topics had the name " + name
                            + ", and an earlier one had more records than the newest; choose one with "
                            + shorten(choices),
                    null);
        }
        return used.get(0).point();
    }

    /** Topics that were deleted together share their point. */
    private Point at(JournalReader reader, long offset) {
        return points.computeIfAbsent(offset, reader::at);
    }
}
