package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Behind;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Describes a backup to its user, from its last {@link Point}. */
final class PointDescription {
    private PointDescription() {}

    static BackupDescription of(Point point, String clusterId, String location, long sizeBytes, long firstPointMs) {
        final boolean timesRise = point.clock().jumps().stream().noneMatch(ClockRecord.Jump::isBackwards);
        final List<PartitionBackup> partitions = point.topics().stream()
                .sorted(Comparator.comparing(TopicBackup::name))
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        final Stream<Behind> behind =
                partitions.stream().filter(PartitionBackup::isBehind).map(PartitionBackup::behind);
        return new BackupDescription(
                clusterId,
                location,
                sizeBytes,
                Duration.ofMillis(point.keepMs()),
                Instant.ofEpochMilli(earliestMs(point, firstPointMs)),
                Instant.ofEpochMilli(point.timeMs()),
                Point.instantOrNull(point.completeMs()),
                point.topics().stream().map(TopicBackup::name).sorted().toList(),
                point.topics().stream()
                        .flatMap(topic -> topic.groupCommits().stream().map(TopicBackup.Commit::group))
                        .distinct()
                        .sorted()
                        .toList(),
                point.excluded(),
                point.deleted().stream()
                        .filter(topic -> topic.timeMs() >= firstPointMs || !timesRise)
                        .map(topic ->
                                new BackupDescription.DeletedTopic(topic.name(), Instant.ofEpochMilli(topic.timeMs())))
                        .toList(),
                Stream.concat(behind, point.groupsBehind()).toList(),
                partitions.stream().flatMap(each -> each.gaps().stream()).toList(),
                point.damagedBelow() > point.firstNeeded());
    }

    /** If the first run's clock was ahead, the times that a restore accepts begin with those of the next run. */
    private static long earliestMs(Point point, long firstPointMs) {
        return firstPointMs <= WriterClock.SYSTEM.nowMs()
                ? firstPointMs
                : point.clock().jumps().stream()
                        .filter(ClockRecord.Jump::isBackwards)
                        .mapToLong(ClockRecord.Jump::afterMs)
                        .reduce(Math.min(firstPointMs, point.timeMs()), Math::min);
    }
}
