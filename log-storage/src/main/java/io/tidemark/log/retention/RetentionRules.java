package io.tidemark.log.retention;

/**
 * The retention limits of a log.
 *
 * @param ageMaxMs how long a record is kept after it was stored, {@link Long#MAX_VALUE} forever
 * @param bytesMax how many bytes are kept at least when there are more, {@link Long#MAX_VALUE} for no limit
 */
public record RetentionRules(long ageMaxMs, long bytesMax) {
    /** Nothing is deleted, whatever its age and size. */
    public static final RetentionRules KEEP_ALL = new RetentionRules(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Every record may be deleted. */
    public static final RetentionRules KEEP_NONE = new RetentionRules(0, 0);

    /** Returns whether other rules keep a record for longer, or keep more bytes. */
    public boolean isExceededBy(RetentionRules other) {
        return other.ageMaxMs > ageMaxMs || other.bytesMax > bytesMax;
    }

    /**
     * Returns what each topic with unlimited retention may keep of a store's size limit. All undeletable logs together
     * get one share.
     */
    public static long shareOf(long storeBytesMax, int unlimitedTopics) {
        return storeBytesMax / (unlimitedTopics + 1);
    }
}
