package io.tidemark.security;

import java.util.Objects;

/**
 * The identity of a caller.
 *
 * <p>The broker's log and an {@link Authorizer} get a certificate's subject in the JDK's form. The JDK encodes the less
 * common attributes, so that {@code GN=Jo} appears as {@code 2.5.4.42=#0c024a6f}.
 *
 * @param name the user name of a password login, or the name in a client certificate
 */
public record Principal(String name) {

    /** A caller that has not authenticated. */
    public static final Principal ANONYMOUS = new Principal("ANONYMOUS");

    /** Checks that the name is not empty. */
    public Principal {
        if (Objects.requireNonNull(name, "name").isEmpty()) {
            throw new IllegalArgumentException("the name of a principal must not be empty");
        }
    }

    /** Returns whether this is {@link #ANONYMOUS}. */
    public boolean isAnonymous() {
        return name.equals(ANONYMOUS.name);
    }

    @Override
    public String toString() {
        return name;
    }
}
