package io.tidemark.log.retention;

/**
 * The oldest records that a replica lacks only because of a broker's size limit or default retention. Other replicas
 * may still have them.
 *
 * @param fromOffset the partition's start. Every replica may delete the records below it
 * @param toOffset the replica's log start
 * @param lastEpoch the leader epoch of the last evicted record, or -1 if it is unknown
 * @param limitBytes the size limit for which that record was evicted, or {@link Long#MAX_VALUE} if retention did that
 * @param retention the broker's defaults at that time, without those that no other replica could exceed
 */
public record Eviction(long fromOffset, long toOffset, int lastEpoch, long limitBytes, RetentionRules retention) {}
