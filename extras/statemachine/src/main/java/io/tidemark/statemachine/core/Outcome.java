package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** What became of a command. */
public final class Outcome {
    static final Outcome EXPIRED = new Outcome(Status.EXPIRED, null);
    static final Outcome TERM_ENDED = new Outcome(Status.TERM_ENDED, null);
    static final Outcome INVALID_ID = new Outcome(Status.INVALID_ID, null);
    static final Outcome OTHER_BYTES = new Outcome(Status.OTHER_BYTES, null);

    /** Counted for each retained result, so that empty ones are bounded too. */
    static final int OVERHEAD_BYTES = 64;

    private static final int NULL_RESULT = -1;
    private static final int NO_RESULT = -2;

    private final Status status;
    private final byte @Nullable [] result;

    /** The kinds of outcome. */
    public enum Status {
        /** This record or an earlier copy was applied. */
        APPLIED,
        /** This record was not applied. An earlier copy may have been, but its result is not retained. */
        EXPIRED,
        /** Not applied, because the command's term has ended. */
        TERM_ENDED,
        /** Not applied, because the request id belongs to another log. */
        INVALID_ID,
        /** This record was not applied. One with its request id was, which may be another encoding of the command. */
        OTHER_BYTES
    }

    private Outcome(Status status, byte @Nullable [] result) {
        this.status = status;
        this.result = result;
    }

    static Outcome applied(byte @Nullable [] result) {
        return new Outcome(Status.APPLIED, result);
    }

    public Status status() {
        return status;
    }

    /** Returns what {@code apply} returned. The array must not be changed. */
    public byte @Nullable [] result() {
        return result;
    }

    long retainedBytes() {
        return OVERHEAD_BYTES + (result == null ? 0L : result.length);
    }

    void write(DataOutput out) throws IOException {
        if (result == null) {
            out.writeInt(status == Status.APPLIED ? NULL_RESULT : NO_RESULT);
        } else {
            out.writeInt(result.length);
            out.write(result);
        }
    }

    static Outcome read(DataInput in) throws IOException {
        final int length = in.readInt();
        if (length < 0) {
            return length == NULL_RESULT ? applied(null) : EXPIRED;
        }
        final byte[] result = new byte[length];
        in.readFully(result);
        return applied(result);
    }
}
