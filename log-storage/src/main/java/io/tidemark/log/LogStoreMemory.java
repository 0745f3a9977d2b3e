package io.tidemark.log;

/**
 * The heap use of a {@link LogStore}, as of a recent maintenance cycle.
 *
 * @param indexBytes the indexes of active segments, the cached ones of closed segments, and unused index pages
 * @param earlyRolls how many segments were rolled because the indexes of active segments were too large
 * @param segmentBytes the estimate for closed segments, without their indexes
 * @param enlargedSegments how many segments were opened with more than the configured size because of that estimate
 * @param cleanerBytes {@link LogStoreConfig#cleanerMemoryBytes()} while maintenance compacts a log, or more if
 *     its batches need larger buffers than fit in that; otherwise 0
 */
public record LogStoreMemory(
        long indexBytes, long earlyRolls, long segmentBytes, long enlargedSegments, long cleanerBytes) {}
