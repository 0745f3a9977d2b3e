package io.tidemark.log.layout;

/** A name that consists of an offset with 20 digits and a suffix, as in Kafka. {@code LogFile} has the suffixes. */
public final class SegmentFileName {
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
