package io.tidemark.log.archive.upload;

import io.tidemark.log.WriterFencedException;
import io.tidemark.log.io.ObjectStore;

/** A fence, with what the log must remember about it. */
public final class FencedException extends WriterFencedException {
    private static final long serialVersionUID = 1L;

    private static final String RECLAIM = "close the log and run 'tidemark remote reclaim' or ArchiveAdmin.reclaim";
    private static final String SEPARATE = "to continue as a separate log, open it with a new, empty location, or"
            + " close it and run 'tidemark remote detach' or ArchiveAdmin.detach";

    private final String lastingProblem;
    private final long archivedEnd;

    private FencedException(String message, String lastingProblem, long archivedEnd) {
        super(message);
        this.lastingProblem = lastingProblem;
        this.archivedEnd = archivedEnd;
    }

    private static String message(ObjectStore store, String problem, String advice) {
        return "the log may not write to its archive: " + problem + ": location=" + store.location()
                + "; nothing is uploaded, and retention deletes nothing; " + advice;
    }

    /** A fence that holds until an operator lifts it, or only as long as the next open finds the same problem. */
    static FencedException conflict(ObjectStore store, String problem, boolean isLasting, long archivedEnd) {
        final String advice = "to make this directory the archive's owner, " + RECLAIM
                + ", which fences the other log; it takes that log's records if they continue this one, and otherwise"
                + " drops them from the archive; after a drill or a staging run, add --discard or call"
                + " ArchiveAdmin.discard, which always drops them; " + SEPARATE;
        return new FencedException(message(store, problem, advice), isLasting ? problem : "", archivedEnd);
    }

    /** The fence of a running writer. It continues to append, because it may have no other place for that. */
    static FencedException whileRunning(ObjectStore store, String problem) {
        return conflict(store, problem, true, 0);
    }

    static FencedException rolledBack(ObjectStore store) {
        final String advice = "put the current archive back and open the log again; to continue with the older one, ";
        return new FencedException(
                message(store, "the archive was replaced by an older copy", advice + RECLAIM), "", 0);
    }

    static FencedException copy(ObjectStore store, Origin origin, long archivedEnd) {
        final String advice = origin == Origin.CLONE
                ? "; if the original was closed before the copy and has not run since, remove it to finish a move, and"
                        + " open this log again"
                : "; if the original will not be used again, " + RECLAIM;
        return new FencedException(
                message(store, "the directory is a copy of the log that owns the archive", SEPARATE + advice),
                "",
                archivedEnd);
    }

    /** Returns the text to store, which is empty if each open decides again. */
    String lastingProblem() {
        return lastingProblem;
    }

    /** Returns the offset below which the log must not append; 0 if there is no such limit. */
    public long archivedEnd() {
        return archivedEnd;
    }
}
