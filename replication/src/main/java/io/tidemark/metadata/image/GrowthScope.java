package io.tidemark.metadata.image;

import java.math.BigInteger;

/**
 * The partitions of a topic whose number of replicas the controller chooses.
 *
 * @param isEnabled whether the topic was created without a replication factor
 * @param fixed a bit for each partition whose replicas an operator has chosen
 */
public record GrowthScope(boolean isEnabled, BigInteger fixed) {
    /** The number of replicas that a partition grows to. */
    public static final int REPLICAS = 3;

    public static final GrowthScope NONE = new GrowthScope(false, BigInteger.ZERO);
    public static final GrowthScope ALL = new GrowthScope(true, BigInteger.ZERO);

    public GrowthScope {
        if (fixed.signum() < 0) {
            throw new IllegalArgumentException("a set of partitions must not be negative: fixed=" + fixed);
        }
    }

    /** Returns the bits of the partitions from {@code first} to just before {@code end}. */
    public static BigInteger range(int first, int end) {
        return BigInteger.ONE.shiftLeft(end).subtract(BigInteger.ONE.shiftLeft(first));
    }

    public GrowthScope without(BigInteger partitions) {
        return new GrowthScope(isEnabled, fixed.or(partitions));
    }
}
