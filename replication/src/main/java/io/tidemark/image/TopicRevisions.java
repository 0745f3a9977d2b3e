package io.tidemark.image;

import static io.tidemark.partition.StoreRollback.REBUILD_EPOCH_MARGIN;

import java.util.List;

/**
 * Orders a topic's changes after a repair against those that only an absent broker knows (R41). A repair raises a
 * revision only by whole margins, and so does a change while a partition waits. The remainder of the revision therefore
 * still counts the changes that the repair knew of. Pure.
 */
public final class TopicRevisions {
    /** The settings that decide which records retention and compaction delete. Those of a group must fit together. */
    public static final List<List<String>> RETENTION_GROUPS = List.of(
            List.of(TopicConfig.RETENTION_MS),
            List.of(TopicConfig.RETENTION_BYTES),
            List.of(TopicConfig.CLEANUP_POLICY),
            List.of(TopicConfig.DELETE_RETENTION_MS),
            List.of(TopicConfig.MIN_COMPACTION_LAG_MS, TopicConfig.MAX_COMPACTION_LAG_MS));

    public static final List<String> RETENTION =
            RETENTION_GROUPS.stream().flatMap(List::stream).toList();

    /** A single margin would look like the repair itself. */
    private static final int STEP = 2 * REBUILD_EPOCH_MARGIN;

    /** More than the changes that only an absent broker can be expected to know. */
    private static final int RETENTION_LEAD = 1_000;

    /** Leaves room for later changes and repairs. */
    private static final int STEPPED_MAX = Integer.MAX_VALUE / 2;

    private TopicRevisions() {}

    /** Returns the revision for a change of a topic of which a partition waits for a repair. */
    public static int whileWaiting(TopicState before, TopicConfig next) {
        boolean keepsRetention = before.config()
                .withValuesOf(next, RETENTION)
                .asSet()
                .equals(before.config().asSet());
        return raised(before, keepsRetention ? 0 : RETENTION_LEAD);
    }

    /** Returns the revision for a state that takes over a part of a late broker's copy. */
    public static int merged(TopicState current, TopicState copy) {
        return raised(current, lead(copy, current));
    }

    /** Returns how many changes a copy has that the repair did not know of, or 0 if retention was set since. */
    public static int lead(TopicState copy, TopicState current) {
        return Math.max(0, copy.revision() % REBUILD_EPOCH_MARGIN - current.revision() % REBUILD_EPOCH_MARGIN);
    }

    private static int raised(TopicState topic, int changes) {
        return topic.revision() + (topic.revision() < STEPPED_MAX ? STEP + changes : 1);
    }
}
