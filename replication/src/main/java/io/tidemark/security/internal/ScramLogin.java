package io.tidemark.security.internal;

import static io.tidemark.security.internal.ScramHash.SHA_256;

import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The user and password of a client or broker. Caches the derived keys, so that reconnecting is cheap. Thread-safe. */
public final class ScramLogin {

    /** Each broker has its own salt if the credentials files were created separately. */
    private static final int SALTS_MAX = 1024;

    private final String user;
    private final char[] password;
    private final Map<String, byte[]> saltedPasswords = new ConcurrentHashMap<>();

    public ScramLogin(String user, char[] password) {
        ScramUsers.check(user, password);
        this.user = user;
        this.password = password.clone();
    }

    public String user() {
        return user;
    }

    boolean hasSamePassword(ScramLogin other) {
        return Arrays.equals(password, other.password);
    }

    /** Returns whether these users include this login. Also caches the keys, so that no lane has to derive them. */
    boolean prepareFor(ScramUsers users) {
        ScramVerifier verifier = users.verifier(user, SHA_256);
        return verifier.hasClientKey(SHA_256.clientKey(saltedPassword(verifier.salt(), ScramVerifier.ITERATIONS)));
    }

    byte[] saltedPassword(byte[] salt, int iterations) {
        if (saltedPasswords.size() > SALTS_MAX) {
            saltedPasswords.clear();
        }
        return saltedPasswords.computeIfAbsent(
                iterations + ":" + Scram.base64(salt), missing -> SHA_256.saltedPassword(password, salt, iterations));
    }
}
