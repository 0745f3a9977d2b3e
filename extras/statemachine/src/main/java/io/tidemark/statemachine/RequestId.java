package io.tidemark.statemachine;

import java.util.Objects;
import java.util.UUID;

/**
 * Identifies a command, so that any host can submit it again without a second application. Get one from {@link
 * Replicated#newRequestId()}, and pass it between processes with {@link #toString()} and {@link #parse}.
 *
 * @param offset the log offset that its host had reached, by which hosts tell a new id from one they have evicted
 * @param unique a random value
 */
public record RequestId(long offset, UUID unique) {
    /** Rejects a negative offset and null. */
    public RequestId {
        Objects.requireNonNull(unique, "unique");
        if (offset < 0) {
            throw new IllegalArgumentException("the offset of a request id must be 0 or more: offset=" + offset);
        }
    }

    /**
     * Reads the result of {@link #toString()}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static RequestId parse(String text) {
        final int colon = text.indexOf(':');
        try {
            return new RequestId(
                    Long.parseLong(text.substring(0, Math.max(0, colon))), UUID.fromString(text.substring(colon + 1)));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("not a request id: expected OFFSET:UUID, from newRequestId()", e);
        }
    }

    @Override
    public String toString() {
        return offset + ":" + unique;
    }
}
