package io.tidemark.security.internal;

import org.jspecify.annotations.Nullable;

/**
 * A principal as the configuration names it. It can match in two ways, because {@code role=billing} is both a
 * certificate subject and a user name.
 *
 * @param key matches callers with this {@link PrincipalNames#key}
 * @param name the form that lists and errors show
 * @param exactName matches the caller with this name
 */
record PrincipalEntry(
        @Nullable String key, String name, @Nullable String exactName) {
    /** Returns the entry for a name that a connection has. */
    static PrincipalEntry ofCaller(String name) {
        return new PrincipalEntry(PrincipalNames.key(name), name, null);
    }

    boolean matches(String callerName, String callerKey) {
        return callerKey.equals(key) || callerName.equals(exactName);
    }
}
