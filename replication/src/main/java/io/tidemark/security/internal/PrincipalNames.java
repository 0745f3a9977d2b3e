package io.tidemark.security.internal;

import javax.security.auth.x500.X500Principal;

/** Converts principals as operators write them to the names that connections have. */
final class PrincipalNames {
    private static final String KAFKA_PREFIX = "User:";

    private PrincipalNames() {}

    /** Removes Kafka's prefix, and gives a certificate subject such as {@code CN = a, O = b} its RFC 2253 form. */
    static String normalize(String text) {
        String name = text.startsWith(KAFKA_PREFIX) ? text.substring(KAFKA_PREFIX.length()) : text;
        try {
            return new X500Principal(name).getName();
        } catch (IllegalArgumentException notASubject) {
            return name;
        }
    }
}
