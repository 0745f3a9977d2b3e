package io.tidemark.backup.internal.store;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares a cluster's incomplete points with the point that was restored into it. A restore keeps the offsets, so each
 * partition's end shows which of the two has more. The sum would not: 1,000 new records in one partition would hide
 * that the 100 restored ones of another were never copied.
 *
 * @param restored null if it can no longer be read. Then every record counts as new, and no topic as whole
 */
public record Baseline(@Nullable Point restored) {
    public @Nullable TopicBackup topic(String name) {
        return restored == null ? null : restored.topic(name);
    }

    /** Returns whether a point has records of those topics that the restore has not brought. */
    public boolean isExceededBy(Point point, Predicate<String> names) {
        return point.topics().stream().anyMatch(own -> names.test(own.name()) && exceeds(own, topic(own.name())))
                || point.deleted().stream().anyMatch(own -> names.test(own.name()) && own.extent() > extentOf(own));
    }

    /** Returns whether a point has all that the restore has brought, apart from topics that were deleted later. */
    public boolean isContainedIn(Point point) {
        return restored != null
                && restored.topics().stream()
                        .map(TopicBackup::name)
                        .allMatch(name -> isContainedIn(point, name)
                                || point.deleted().stream()
                                        .anyMatch(own -> own.name().equals(name) && own.extent() >= extentOf(own)));
    }

    public boolean isContainedIn(Point point, String name) {
        final TopicBackup own = point.topic(name);
        final TopicBackup former = topic(name);
        return restored != null && own != null && !own.wasBeingRestored() && (former == null || !exceeds(former, own));
    }

    private long extentOf(Point.Deleted own) {
        final TopicBackup former = topic(own.name());
        return former == null ? 0 : former.extent();
    }

    private static boolean exceeds(TopicBackup one, @Nullable TopicBackup other) {
        final List<PartitionBackup> others = other == null ? List.of() : other.partitions();
        return one.partitions().stream().anyMatch(partition -> {
            final int number = partition.name().partition();
            final long end = number < others.size() ? others.get(number).copy().endOffset() : 0;
            return partition.copy().endOffset() > end;
        });
    }
}
