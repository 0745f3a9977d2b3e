package io.tidemark.security.internal;

import io.tidemark.text.LogText;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/** Converts principals as operators write them to the names that connections have. */
final class PrincipalNames {
    private static final String KAFKA_PREFIX = "User:";
    private static final Pattern QUOTED = Pattern.compile("[\"'\u2018\u201C\u201E].*");
    private static final Pattern OPENSSL_SUBJECT = Pattern.compile("(/\\w+|subject)\\s*=.*");

    private PrincipalNames() {}

    /**
     * Removes Kafka's prefix, and gives a certificate subject such as {@code CN = a, O = b} its RFC 2253 form.
     *
     * @throws IllegalArgumentException for a common way of writing a principal that would match no caller
     */
    static String normalize(String text) {
        String name = text.startsWith(KAFKA_PREFIX) ? text.substring(KAFKA_PREFIX.length()) : text;
        if (QUOTED.matcher(name).matches()) {
            throw new IllegalArgumentException("a principal includes its quotes: principal=" + LogText.escape(name)
                    + "; use straight double quotes in a rules file, and none in a property");
        }
        if (OPENSSL_SUBJECT.matcher(name).matches()) {
            throw new IllegalArgumentException("a subject is in OpenSSL's format: principal=" + LogText.escape(name)
                    + "; write it as CN=NAME,O=ORGANIZATION, which 'openssl x509 -noout -subject -nameopt RFC2253'"
                    + " prints after subject=");
        }
        try {
            return new X500Principal(name).getName();
        } catch (IllegalArgumentException notASubject) {
            return name;
        }
    }
}
