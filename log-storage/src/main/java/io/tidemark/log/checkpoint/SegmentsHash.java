package io.tidemark.log.checkpoint;

/**
 * Identifies the closed segments of a log by their base offsets and sizes, before and after the latest change. It shows
 * whether a copy has them all from one moment of compaction.
 *
 * @param below the base of the first segment that is left out. The segments below the log start are left out too
 * @param current the hash, 0 if unknown
 * @param previous the hash before the latest replacement by compaction, which may not have happened yet
 */
public record SegmentsHash(long below, long current, long previous) {
    /** The hash of no segments. */
    public static final long EMPTY = 1;

    /** Returns the hash with one more segment. Adding a segment again removes it. */
    public static long with(long hash, long baseOffset, long sizeBytes) {
        long mixed = (baseOffset + 1) * 0x9E3779B97F4A7C15L + sizeBytes;
        mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return hash ^ ((mixed ^ (mixed >>> 31)) & Long.MAX_VALUE);
    }

    public boolean isKnown() {
        return current != 0;
    }

    public boolean matches(long hash) {
        return hash == current || hash == previous;
    }
}
