package io.tidemark.log.tail;

import io.tidemark.log.read.TransactionMarkers;
import org.agrona.DirectBuffer;

/** The batches of a log, for one reader that keeps only copies. Not thread-safe. */
public interface BatchSource extends TransactionMarkers.Source {
    /**
     * Returns a verified copy of consecutive batches, from the first that ends above {@code fromOffset}. It has only
     * batches that begin below {@code belowOffset}, and at least one if there is any.
     */
    DirectBuffer read(long fromOffset, long belowOffset);

    /**
     * Checks that the log is open, and was not truncated below an offset since this source was created.
     *
     * @param mustBeCurrent whether the result must cover the reads so far; otherwise it may be a few milliseconds old
     * @return the log start offset
     */
    long check(long offset, boolean mustBeCurrent);

    long endOffset();

    /** Returns the name of the log for error messages. */
    String name();
}
