package io.tidemark.coordination.internal;

import io.tidemark.coordination.CoordinationException;

/** Thrown when the directory of a {@code local:} store is already open, in this process or in another. */
public final class StoreInUseException extends CoordinationException {
    private static final long serialVersionUID = 1L;

    /** The message names the directory. */
    public StoreInUseException(String message) {
        super(message);
    }
}
