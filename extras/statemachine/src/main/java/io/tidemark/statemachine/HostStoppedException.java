package io.tidemark.statemachine;

import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Thrown when a host has stopped permanently because it cannot continue safely. Fix the cause and start a new one. */
public final class HostStoppedException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final long offset;

    HostStoppedException(String text, long offset, @Nullable Throwable cause, boolean outcomeUnknown) {
        super(ErrorCode.INTERNAL, text, cause, outcomeUnknown);
        this.offset = offset;
    }

    /** Returns the offset of the first record that the host did not apply. */
    public long offset() {
        return offset;
    }

    @Override
    public TidemarkException withUnknownOutcome() {
        return new HostStoppedException("outcome unknown, " + getMessage(), offset, getCause(), true);
    }
}
