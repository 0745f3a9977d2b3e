package io.tidemark.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The backup of one cluster, as of its last restore point. All times are by the writer's clock.
 *
 * @param clusterId the cluster that was backed up
 * @param location where its objects are, which is below the location of the backup
 * @param sizeBytes the size of all restore points together
 * @param keep how long the writer keeps a restore point
 * @param firstPoint the earliest time that a restore accepts
 * @param lastPoint the time of the last restore point
 * @param completeUpTo the backup has everything that was committed before this time; null during the first copy
 * @param topics the topics of the last point, sorted
 * @param groups the groups that have offsets in it, sorted
 * @param excluded the patterns of the topics that the writer leaves out
 * @param deleted the topics that only earlier points have, newest first; at most 1,000
 * @param behind what the last point has only in an older state
 * @param gaps records that the writer could not copy; at most the last 8 ranges of each partition
 * @param isDamaged whether the writer has found a missing or corrupt object that the last point may need. It then
 *     copies the partitions again
 */
public record BackupDescription(
        String clusterId,
        String location,
        long sizeBytes,
        Duration keep,
        Instant firstPoint,
        Instant lastPoint,
        @Nullable Instant completeUpTo,
        List<String> topics,
        List<String> groups,
        List<String> excluded,
        List<DeletedTopic> deleted,
        List<Behind> behind,
        List<Gap> gaps,
        boolean isDamaged) {
    /**
     * A topic that was deleted or excluded.
     *
     * @param name its name, which a later topic may have too
     * @param lastPoint the time of the last restore point that has it
     */
    public record DeletedTopic(String name, Instant lastPoint) {}
}
