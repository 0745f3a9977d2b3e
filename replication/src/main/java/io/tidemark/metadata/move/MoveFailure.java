package io.tidemark.metadata.move;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** A step of a move, copy or rebuild was rejected or has failed. The message says what to do. */
public final class MoveFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public MoveFailure(String message) {
        super(message);
    }

    MoveFailure(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns the exception that failed a stage. */
    public static Throwable unwrap(Throwable failure) {
        boolean isWrapper = failure instanceof CompletionException || failure instanceof ExecutionException;
        Throwable cause = failure.getCause();
        return isWrapper && cause != null ? unwrap(cause) : failure;
    }

    /** Returns the back end's exception if a request failed, without the advice for a command's user. */
    public static Throwable origin(Throwable failure) {
        Throwable unwrapped = unwrap(failure);
        Throwable cause = unwrapped.getCause();
        return unwrapped instanceof MoveFailure && cause != null ? origin(cause) : unwrapped;
    }
}
