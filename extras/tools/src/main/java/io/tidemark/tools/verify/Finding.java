package io.tidemark.tools.verify;

import java.nio.file.Path;

/**
 * A problem found in a log directory.
 *
 * @param position the byte position, or 0 if the problem concerns the whole file
 * @param what the description, with {@code name=value} details
 * @param advice the remedy, or empty if {@code what} is an error's message, which has its own
 * @param isNote whether the log opens all the same, with its flushed records, positions, settings and start
 */
public record Finding(Path file, long position, String what, String advice, boolean isNote) {
    /** Advice for corrupt batches. */
    static final String FETCH =
            "restore the file, let a broker fetch the log again, or run 'tidemark log salvage' on the only copy";

    /** Advice for a file that is derived from the batches. */
    static final String REBUILD =
            "delete the file while the broker is stopped; the next start builds it from the batches";

    /** Advice for missing records. */
    static final String LOST =
            "records are missing: restore the files, let a broker fetch the log again, or run 'tidemark log salvage'"
                    + " on the only copy";

    public Finding(Path file, long position, String what, String advice) {
        this(file, position, what, advice, false);
    }

    static Finding note(Path file, long position, String what, String advice) {
        return new Finding(file, position, what, advice, true);
    }

    public String toLine() {
        return (isNote ? "note: " : "") + "file=" + file + " position=" + position + ": " + what
                + (advice.isEmpty() ? "" : "; " + advice);
    }
}
