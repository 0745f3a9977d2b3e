package io.tidemark.log.checkpoint;

/**
 * What a data directory stores to recognize that other programs have changed it.
 *
 * @param filesPlacedMs when its files were last created or replaced from outside, by their ctime; 0 if unknown
 * @param bornMs the birth time of its identity file; 0 if unknown, and after a run of a release up to 0.6
 * @param copiedAt the first incarnation after it was last found to be a copy that may lack records; 0 if it never was
 * @param boundsSince every run from this one on has kept the bounds files of its logs up to date; -1 in a broker's
 *     directory, and after a run of a release up to 0.4
 */
public record CopyEvidence(long filesPlacedMs, long bornMs, long copiedAt, long boundsSince) {
    public static final CopyEvidence NONE = new CopyEvidence(0, 0, 0, -1);

    /** Whether a ctime is known to be later than the placing of the files. */
    public boolean isLater(long changedMs) {
        return filesPlacedMs > 0 && changedMs > filesPlacedMs;
    }
}
