package io.tidemark.coordination;

import java.time.Duration;

/**
 * The size and time to live (TTL) limits of a back end. Sizes are checked before sending, so an oversized request
 * cannot break the connection.
 *
 * @param maxValueBytes the maximum value size
 * @param maxKeyBytes the maximum key size, in UTF-8 bytes
 * @param maxTxnOps the maximum number of operations in a transaction
 * @param maxTxnBytes the maximum total size of a transaction's keys and values
 * @param minTtl the minimum session TTL; shorter requests are raised to it
 * @param maxTtl the maximum session TTL; longer requests are lowered to it
 */
public record Limits(
        int maxValueBytes, int maxKeyBytes, int maxTxnOps, int maxTxnBytes, Duration minTtl, Duration maxTtl) {
    /** The limits that every back end must support. Enforced by {@link Txn.Builder#build}. */
    public static final Limits PORTABLE =
            new Limits(512 * 1024, 512, 100, 768 * 1024, Duration.ofSeconds(2), Duration.ofSeconds(40));

    /**
     * Validates the limits.
     *
     * @throws IllegalArgumentException if a limit is not positive or {@code minTtl} exceeds {@code maxTtl}
     */
    public Limits {
        if (maxValueBytes <= 0 || maxKeyBytes <= 0 || maxTxnOps <= 0 || maxTxnBytes <= 0) {
            throw new IllegalArgumentException("limits must be positive: maxValueBytes=" + maxValueBytes
                    + ", maxKeyBytes=" + maxKeyBytes + ", maxTxnOps=" + maxTxnOps + ", maxTxnBytes=" + maxTxnBytes);
        }
        if (minTtl.isZero() || minTtl.isNegative() || minTtl.compareTo(maxTtl) > 0) {
            throw new IllegalArgumentException(
                    "limits need 0 < minTtl <= maxTtl: minTtl=" + minTtl + ", maxTtl=" + maxTtl);
        }
    }

    /**
     * Returns the requested TTL clamped to {@code [minTtl, maxTtl]}.
     *
     * @throws IllegalArgumentException if the TTL is not positive
     */
    public Duration clampTtl(Duration ttl) {
        if (ttl.isZero() || ttl.isNegative()) {
            throw new IllegalArgumentException("the time to live must be positive: ttl=" + ttl);
        }
        if (ttl.compareTo(minTtl) < 0) {
            return minTtl;
        }
        return ttl.compareTo(maxTtl) > 0 ? maxTtl : ttl;
    }

    /**
     * Checks the length of a key.
     *
     * @param key the key
     * @throws TooLargeException if the key is longer than {@code maxKeyBytes}
     */
    public void check(Key key) {
        int sizeBytes = key.sizeBytes();
        if (sizeBytes > maxKeyBytes) {
            throw new TooLargeException("key is too long: sizeBytes=" + sizeBytes + ", maxKeyBytes=" + maxKeyBytes
                    + ", key=" + key.path().substring(0, Math.min(64, key.path().length())) + "...");
        }
    }

    /**
     * Checks a transaction as a whole.
     *
     * @param txn the transaction
     * @throws TooLargeException if the number of operations, a key, a value or the sum of all is above its limit
     */
    public void check(Txn txn) {
        if (txn.ops().size() > maxTxnOps) {
            throw new TooLargeException("transaction has too many operations: count="
                    + txn.ops().size() + ", maxTxnOps=" + maxTxnOps + "; split it");
        }
        long sumBytes = 0;
        for (TxnOp op : txn.ops()) {
            check(op.key());
            int valueBytes = op.valueSizeBytes();
            if (valueBytes > maxValueBytes) {
                throw new TooLargeException("value is too large: key=" + op.key() + ", sizeBytes=" + valueBytes
                        + ", maxValueBytes=" + maxValueBytes);
            }
            sumBytes += (long) op.key().sizeBytes() + valueBytes;
        }
        if (sumBytes > maxTxnBytes) {
            throw new TooLargeException(
                    "transaction is too large: sizeBytes=" + sumBytes + ", maxTxnBytes=" + maxTxnBytes + "; split it");
        }
    }
}
