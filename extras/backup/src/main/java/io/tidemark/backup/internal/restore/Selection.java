package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.Baseline;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.PointTimes;
import io.tidemark.backup.internal.store.RestoreMark;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.text.LogText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one cluster's journal offers for a request. */
final class Selection {
    /** A topic of a point in a cluster's journal, and its name in the cluster that is restored. */
    record Pick(String clusterId, Point point, TopicBackup topic, String target) {
        @Nullable
        Baseline baselineIn(History history) {
            return history.baselineOf(history.get(clusterId), point);
        }
    }

    private final String clusterId;
    private final RestoreRequest request;
    private final Map<String, RestoreMark> marks;
    private final List<Pick> picks = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final Map<Long, Point> points = new HashMap<>();
    /** Why the journal cannot serve the request, or else when its last point was made and what it offers. */
    private String summary = "";

    private Selection(String clusterId, RestoreRequest request, Map<String, RestoreMark> marks) {
        this.clusterId = clusterId;
        this.request = request;
        this.marks = marks;
    }

    /**
     * Searches a journal.
     *
     * @param targets those of the request that this journal is to serve
     * @param marks those of this request, by target
     */
    static Selection search(
            JournalReader reader,
            String clusterId,
            RestoreRequest request,
            Map<String, String> targets,
            Map<String, RestoreMark> marks) {
        return new Selection(clusterId, request, marks).search(reader, targets);
    }

    String clusterId() {
        return clusterId;
    }

    /** Returns the topics, or none unless all were found. */
    List<Pick> picks() {
        return picks;
    }

    List<String> notes() {
        return notes;
    }

    String summary() {
        return summary;
    }

    private Selection search(JournalReader reader, Map<String, String> targets) {
        final Point last = reader.last(true);
        if (last == null) {
            summary = "has no restore point that can be read";
            return this;
        }
        final BackupDescription backup = reader.describe(last);
        final Point point = pointOf(reader, last);
        if (point == null) {
            summary = "has restore points only from " + backup.firstPoint() + " to " + backup.lastPoint();
            return this;
        }
        points.put(point.offset(), point);
        if (targets.isEmpty()) {
            pickAll(point);
        } else if (!new TreeMap<>(targets)
                .entrySet().stream().allMatch(entry -> pick(reader, point, entry.getKey(), entry.getValue()))) {
            picks.clear();
        }
        if (!picks.isEmpty()) {
            summary = "has points up to " + backup.lastPoint() + " (" + contents() + ")";
        }
        if (reader.manifestProblem() != null) {
            notes.add("the restore points were found among the objects, and later ones may be lost, because "
                    + reader.manifestProblem());
        }
        final List<String> unfinished = picks.stream()
                .filter(pick -> pick.topic.wasBeingRestored())
                .map(pick -> pick.topic.name())
                .toList();
        if (!unfinished.isEmpty()) {
            notes.add("at this point, a restore of " + NameLists.shorten(unfinished)
                    + " was unfinished, so their records," + " settings and groups may be incomplete");
        }
        return this;
    }

    private String contents() {
        final List<TopicBackup> topics = picks.stream().map(Pick::topic).toList();
        final long groups = topics.stream()
                .flatMap(topic -> topic.groupCommits().stream())
                .map(TopicBackup.Commit::group)
                .distinct()
                .count();
        return "topics="
                + NameLists.shorten(
                        topics.stream().map(TopicBackup::name).sorted().toList()) + ", bytes="
                + topics.stream().mapToLong(TopicBackup::sizeBytes).sum() + ", groups=" + groups;
    }

    private @Nullable Point pointOf(JournalReader reader, Point lastReadable) {
        if (request.targets().isEmpty() && !marks.isEmpty()) {
            return reader.at(marks.values().iterator().next().point());
        }
        if (request.until() != null) {
            return PointTimes.at(reader, request.untilMs(), request.acceptsLoss());
        }
        return request.acceptsLoss() ? lastReadable : reader.last(false);
    }

    private void pickAll(Point point) {
        point.topics().forEach(topic -> picks.add(new Pick(clusterId, point, topic, topic.name())));
        // A topic of the same name may be a new one instead of the restored one.
        final List<String> names = point.deleted().stream()
                .filter(earlier -> Stream.ofNullable(point.topic(earlier.name()))
                        .noneMatch(topic -> topic.extent() >= earlier.extent()))
                .map(Point.Deleted::name)
                .distinct()
                .toList();
        final String deleted = NameLists.shorten(names);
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
                    + (notes.isEmpty()
                            ? ", but has " + NameLists.shorten(namesIn(point))
                            : "; " + String.join("; ", notes));
            return false;
        }
        picks.add(new Pick(clusterId, chosen, topic, target));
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
                            + NameLists.shorten(choices),
                    null);
        }
        return used.get(0).point();
    }

    /** Topics that were deleted together share their point. */
    private Point at(JournalReader reader, long offset) {
        return points.computeIfAbsent(offset, reader::at);
    }
}
