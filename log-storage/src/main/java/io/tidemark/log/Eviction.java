package io.tidemark.log;

import org.jetbrains.annotations.ApiStatus;

/**
 * For brokers: the oldest records that a replica lacks only because of a broker's size limit. Other replicas may still
 * have them.
 *
 * @param fromOffset the partition's start. Retention or a client has deleted the records below it
 * @param toOffset the replica's log start
 * @param lastEpoch the leader epoch of the last evicted record, or -1 if it is unknown
 * @param limitBytes the size limit for which that record was evicted
 * @hidden
 */
@ApiStatus.Internal
// Callers do not need the annotation's module, and Javadoc allows the tag on a type.
@SuppressWarnings({"exports", "InvalidBlockTag"})
public record Eviction(long fromOffset, long toOffset, int lastEpoch, long limitBytes) {}
