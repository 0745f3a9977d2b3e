package io.tidemark.log.io;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A failed request to an {@link ObjectStore}, which tells the log whether to repeat it. */
public final class ObjectStoreException extends IOException {
    private static final long serialVersionUID = 1L;

    /** What the failure says about another attempt. */
    public enum Kind {
        /** It fails again until an operator acts, as when access is denied. */
        PERMANENT,
        /** It may succeed at once, as after a broken connection or an error of the server. */
        TRANSIENT,
        /** The server asks for fewer requests. */
        THROTTLED,
        /** No connection could be made, so either the server is down or its address is wrong. */
        UNREACHABLE
    }

    private final Kind kind;
    private final boolean isCold;

    /** Creates the exception. */
    public ObjectStoreException(Kind kind, String message, @Nullable Throwable cause) {
        this(kind, message, cause, false);
    }

    private ObjectStoreException(Kind kind, String message, @Nullable Throwable cause, boolean isCold) {
        super(message, cause);
        this.kind = kind;
        this.isCold = isCold;
    }

    /** Returns the permanent failure to read an object in a storage class such as Glacier. */
    public static ObjectStoreException ofColdObject(String message) {
        return new ObjectStoreException(Kind.PERMANENT, message, null, true);
    }

    /** Returns whether the failure is from {@link #ofColdObject}, so that other objects may still be readable. */
    public boolean isColdObject() {
        return isCold;
    }

    /** Returns what the failure says about another attempt. */
    public Kind kind() {
        return kind;
    }
}
