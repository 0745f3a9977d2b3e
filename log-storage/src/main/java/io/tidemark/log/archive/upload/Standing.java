package io.tidemark.log.archive.upload;

import org.jspecify.annotations.Nullable;

/**
 * What a log stores about the time since its last confirmed manifest.
 *
 * @param token begins the id of each run since then, so that the log recognizes a claim that a crash kept it from
 *     recording; empty if it has not been opened since
 * @param sharedEnd the log end at the first of those opens. The run that wrote the manifest had no later record of this
 *     log.
 * @param fence why the log may not write to the archive; empty if it may try
 * @param archivedEnd the highest end of the archive that the log has seen while it was fenced
 */
public record Standing(String token, long sharedEnd, String fence, long archivedEnd) {
    /** The standing of a log whose current run has written the manifest. */
    public static final Standing OWNER = new Standing("", Long.MAX_VALUE, "", 0);

    /** Returns what to store before a run begins. A copy must not use the token of its original. */
    public Standing opened(Origin origin, long logEndOffset, String newToken) {
        return new Standing(
                token.isEmpty() || !origin.mayClaim() ? newToken : token,
                Math.min(sharedEnd, logEndOffset),
                fence,
                archivedEnd);
    }

    /** Returns what to store after a fence. */
    public Standing fenced(FencedException cause) {
        return new Standing(
                token,
                sharedEnd,
                fence.isEmpty() ? cause.lastingProblem() : fence,
                Math.max(archivedEnd, cause.archivedEnd()));
    }

    /** Returns the token of the runs that cannot store one because the disk is full. */
    public static String spareToken(Manifest known) {
        return Long.toHexString(
                (1L << 32) | Integer.toUnsignedLong(known.writer().run().hashCode()));
    }

    /** Whether a run of this directory has written a manifest after the known one. */
    public boolean hasWritten(Manifest found, @Nullable Manifest known) {
        final String run = found.writer().run();
        return (!token.isEmpty() && run.startsWith(token)) || (known != null && run.startsWith(spareToken(known)));
    }
}
