package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/**
 * Maps partitions to a broker's lanes. Leaders, followers and clients compute this independently, so it is part of the
 * protocol.
 *
 * <p>Each group of {@code lanes} consecutive partitions covers all lanes, rotated by a hash of the group. A fixed order
 * would concentrate a broker's leaderships on one lane when the broker and lane counts have a common divisor.
 */
@ApiStatus.Internal
public final class PartitionLanes {
    public static final int LANES_MAX = 64;

    private PartitionLanes() {}

    /** Returns the partition's lane, 0 to {@code lanes - 1}. */
    public static int laneOf(long topicIdHigh, long topicIdLow, int partition, int lanes) {
        long rotation = mix(topicIdHigh + mix(topicIdLow + mix(partition / lanes)));
        return (Math.floorMod(rotation, lanes) + partition % lanes) % lanes;
    }

    /** The finalizer of SplitMix64 (Steele, Lea, Flood 2014): each bit of the result depends on each of the value. */
    private static long mix(long value) {
        long mixed = value + 0x9e3779b97f4a7c15L;
        mixed = (mixed ^ (mixed >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }
}
