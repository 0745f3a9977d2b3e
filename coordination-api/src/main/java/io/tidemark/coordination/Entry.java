package io.tidemark.coordination;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.OptionalLong;

/** A key and its value at one revision. Immutable; values are defensively copied. */
public final class Entry {
    private final Key key;
    private final byte[] value;
    private final Version version;
    private final OptionalLong ownerSessionId;

    /**
     * Creates an entry.
     *
     * @param key the key
     * @param value the value, possibly empty; copied
     * @param version the version that was read
     * @param ownerSessionId the owning session of an ephemeral key; empty for a persistent key
     */
    public Entry(Key key, byte[] value, Version version, OptionalLong ownerSessionId) {
        this.key = Objects.requireNonNull(key, "key");
        this.value = value.clone();
        this.version = Objects.requireNonNull(version, "version");
        this.ownerSessionId = Objects.requireNonNull(ownerSessionId, "ownerSessionId");
    }

    /** Returns the key. */
    public Key key() {
        return key;
    }

    /** Returns a copy of the value, which may be empty. */
    public byte[] value() {
        return value.clone();
    }

    /** Returns the value decoded as UTF-8. */
    public String valueText() {
        return new String(value, StandardCharsets.UTF_8);
    }

    /** Returns the size of the value in bytes. */
    public int valueSizeBytes() {
        return value.length;
    }

    /** Returns the version that was read, for use in a conditional write. */
    public Version version() {
        return version;
    }

    /**
     * Returns the id of the owning session, or empty for a persistent key. Determine ownership from this id, never from
     * the key or value.
     */
    public OptionalLong ownerSessionId() {
        return ownerSessionId;
    }

    /** Returns whether this is an ephemeral key owned by the given session. */
    public boolean isOwnedBy(Session session) {
        return ownerSessionId.isPresent() && ownerSessionId.getAsLong() == session.id();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Entry entry
                && key.equals(entry.key)
                && version.equals(entry.version)
                && ownerSessionId.equals(entry.ownerSessionId)
                && Arrays.equals(value, entry.value);
    }

    @Override
    public int hashCode() {
        return Objects.hash(key, version, ownerSessionId, Arrays.hashCode(value));
    }

    /** Describes the entry without its value, which may be large or secret. */
    @Override
    public String toString() {
        return "Entry[key=" + key + ", valueSizeBytes=" + value.length + ", version=" + version + ", ownerSessionId="
                + (ownerSessionId.isPresent() ? Long.toString(ownerSessionId.getAsLong()) : "none") + "]";
    }
}
