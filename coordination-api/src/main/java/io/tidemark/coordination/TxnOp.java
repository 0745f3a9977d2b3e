package io.tidemark.coordination;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One operation of a {@link Txn}. Immutable. */
public final class TxnOp {
    private static final byte[] NO_VALUE = {};

    /** The type of an operation. */
    public enum Kind {
        /** Creates a persistent key, which must be absent. Has a value. */
        CREATE,
        /** Creates an ephemeral key, which must be absent. Has a value and a session. */
        CREATE_EPHEMERAL,
        /**
         * Replaces the value; the version must match. An ephemeral key keeps its owner. Has a value and a version.
         */
        UPDATE,
        /** Removes the key; the version must match. Has a version. */
        DELETE,
        /** Changes nothing; the version must match. Has a version. */
        CHECK
    }

    private final Kind kind;
    private final Key key;
    private final byte[] value;
    private final @Nullable Version expected;
    private final @Nullable Session session;

    TxnOp(Kind kind, Key key, byte @Nullable [] value, @Nullable Version expected, @Nullable Session session) {
        this.kind = kind;
        this.key = Objects.requireNonNull(key, "key");
        this.value = value == null ? NO_VALUE : value.clone();
        this.expected = expected;
        this.session = session;
    }

    /** Returns the type of this operation. */
    public Kind kind() {
        return kind;
    }

    /** Returns the key. */
    public Key key() {
        return key;
    }

    /**
     * Returns a copy of the value to write, which may be empty.
     *
     * @throws IllegalStateException if this is a delete or a check
     */
    public byte[] value() {
        if (kind == Kind.DELETE || kind == Kind.CHECK) {
            throw new IllegalStateException("operation has no value: kind=" + kind + ", key=" + key);
        }
        return value.clone();
    }

    /** Returns the size of the value in bytes; 0 for a delete or a check. */
    public int valueSizeBytes() {
        return value.length;
    }

    /**
     * Returns the version that the key must have.
     *
     * @throws IllegalStateException if this is a create
     */
    public Version expected() {
        if (expected == null) {
            throw new IllegalStateException("operation has no expected version: kind=" + kind + ", key=" + key);
        }
        return expected;
    }

    /**
     * Returns the session that will own the key.
     *
     * @throws IllegalStateException if this is not {@link Kind#CREATE_EPHEMERAL}
     */
    public Session session() {
        if (session == null) {
            throw new IllegalStateException("operation has no session: kind=" + kind + ", key=" + key);
        }
        return session;
    }

    @Override
    public String toString() {
        return kind + "(" + key + ")";
    }
}
