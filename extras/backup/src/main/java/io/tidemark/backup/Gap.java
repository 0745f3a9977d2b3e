package io.tidemark.backup;

import io.tidemark.log.TopicPartition;

/**
 * Offsets whose records a backup lacks.
 *
 * @param partition the partition, under the name that it had in the backup
 * @param fromOffset the first offset
 * @param toOffset exclusive
 * @param cause why they are missing
 */
public record Gap(TopicPartition partition, long fromOffset, long toOffset, Cause cause) {
    /** Why a backup lacks records. */
    public enum Cause {
        /**
         * Retention or an application deleted them before they were copied. They are below the partition's start.
         * What a topic with {@code retention.consumed.ms} deletes after its groups have committed it is no gap.
         */
        DELETED_BEFORE_COPY,
        /** The cluster had already lost them, and a salvage had marked their offsets. */
        LOST_IN_CLUSTER,
        /** They are in an object of the backup that is missing or corrupt. */
        LOST_IN_BACKUP
    }
}
