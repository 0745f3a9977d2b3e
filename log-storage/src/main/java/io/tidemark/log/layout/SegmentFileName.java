package io.tidemark.log.layout;

/**
 * Names of the files of a segment: its base offset with 20 digits and a suffix, as Kafka names them. The suffixes
 * {@code .truncated}, {@code .deleted} and {@code .tmp} stand for files that no reader of closed directories meets, and
 * {@code .summary} for one that Kafka ignores.
 */
public final class SegmentFileName {
    /** Batches. */
    public static final String LOG = LogFile.SEGMENT.text();
    /** Offset index. */
    public static final String INDEX = LogFile.INDEX.text();
    /** Time index. */
    public static final String TIME_INDEX = LogFile.TIME_INDEX.text();
    /** The summary that verifies the time index. */
    public static final String SUMMARY = LogFile.SUMMARY.text();
    /** The producer state before the offset, which need not be that of a segment. */
    public static final String SNAPSHOT = LogFile.SNAPSHOT.text();
    /** Marks the end of a segment whose file has not been truncated yet. */
    public static final String TRUNCATED = LogFile.TRUNCATED.text();
    /** Appended to the name of a file that will be deleted. */
    public static final String DELETED = LogFile.DELETED.text();
    /** Appended to the name of a file that is being written. */
    public static final String TEMPORARY = LogFile.UNFINISHED.text();
    /** The compacted copy of a segment while it is being written. */
    public static final String CLEANED = LogFile.CLEANED.text();
    /** Marks a segment into which compaction is merging the following ones. */
    public static final String MERGE = LogFile.MERGE.text();

    private static final int DIGITS = 20;

    private SegmentFileName() {}

    /**
     * Returns the name of a file of a segment.
     *
     * @param baseOffset the base offset of the segment, 0 or more
     */
    public static String of(long baseOffset, String suffix) {
        final String digits = Long.toString(baseOffset);
        return "0".repeat(DIGITS - digits.length()) + digits + suffix;
    }

    /** Parses the base offset, or returns -1 if this is not a segment file name with the suffix. */
    public static long baseOffset(String name, String suffix) {
        if (name.length() != DIGITS + suffix.length() || !name.endsWith(suffix)) {
            return -1;
        }
        long value = 0;
        for (int i = 0; i < DIGITS; i++) {
            final char c = name.charAt(i);
            if (c < '0' || c > '9' || value > (Long.MAX_VALUE - (c - '0')) / 10) {
                return -1;
            }
            value = value * 10 + (c - '0');
        }
        return value;
    }
}
