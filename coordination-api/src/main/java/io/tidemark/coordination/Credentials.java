package io.tidemark.coordination;

import java.nio.file.Path;
import java.util.Objects;

/**
 * Credentials for a coordination service. Immutable; {@link #toString} omits the password.
 *
 * @param user the user name, without {@code ':'} or control characters
 * @param password the password, read for each connection
 * @param method the authentication method
 */
public record Credentials(String user, Secret password, Method method) {
    /** An authentication method. */
    public enum Method {
        /** Native password authentication: ZooKeeper's {@code digest} scheme, an etcd user or a PostgreSQL role. */
        PASSWORD,
        /** SASL with DIGEST-MD5, on ZooKeeper only. */
        SASL
    }

    /**
     * Validates the credentials.
     *
     * @throws IllegalArgumentException if the user name is blank or contains illegal characters
     */
    public Credentials {
        Objects.requireNonNull(password, "password");
        Objects.requireNonNull(method, "method");
        if (user.isBlank() || user.indexOf(':') >= 0 || user.chars().anyMatch(Character::isISOControl)) {
            // Omit the name: with a ':' it may be user:password.
            throw new IllegalArgumentException(
                    "the user must be a name without ':' or control characters; pass the password separately");
        }
    }

    /**
     * Returns credentials for {@link Method#PASSWORD}.
     *
     * @throws IllegalArgumentException if the user name is blank or contains illegal characters
     */
    public static Credentials password(String user, Secret password) {
        return new Credentials(user, password, Method.PASSWORD);
    }

    /**
     * Returns credentials for {@link Method#SASL}.
     *
     * @throws IllegalArgumentException if the user name is blank or contains illegal characters
     */
    public static Credentials sasl(String user, Secret password) {
        return new Credentials(user, password, Method.SASL);
    }

    /**
     * Reads credentials from a properties file. The keys are {@code user}; either {@code password} or {@code
     * password.file} (a file containing only the password, relative to this file); and {@code method}, which is {@code
     * password} (the default) or {@code sasl}. The file is read now, and the password again on each use.
     *
     * @param file a UTF-8 file; backslashes must be doubled
     * @throws IllegalArgumentException if the file is unreadable or malformed; the message never quotes its contents
     */
    public static Credentials file(Path file) {
        return CredentialsFile.read(file);
    }
}
