package io.tidemark.security.internal;

import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The salted hashes that a server stores in place of a password. */
final class ScramVerifier {

    static final int SALT_BYTES = 16;
    static final String BASE64_KEY = "([A-Za-z0-9+/]{43}=)";

    /** Salt length and iterations are the same for all users; otherwise a challenge would show that a user exists. */
    static final int ITERATIONS = Scram.ITERATIONS_MIN;

    private static final String PREFIX = Scram.MECHANISM + "$" + ITERATIONS + ":";
    private static final Pattern FORMAT =
            Pattern.compile(Pattern.quote(PREFIX) + "([A-Za-z0-9+/]{22}==)\\$" + BASE64_KEY + ":" + BASE64_KEY);

    private final byte[] salt;
    private final byte[] storedKey;
    private final byte[] serverKey;

    private ScramVerifier(byte[] salt, byte[] storedKey, byte[] serverKey) {
        this.salt = salt;
        this.storedKey = storedKey;
        this.serverKey = serverKey;
    }

    static ScramVerifier of(char[] password, byte[] salt) {
        byte[] salted = Scram.saltedPassword(password, salt, ITERATIONS);
        return new ScramVerifier(salt, Scram.hash(Scram.clientKey(salted)), Scram.serverKey(salted));
    }

    /** Returns a verifier with a stable salt that accepts no proof, since no known key hashes to zero. */
    static ScramVerifier decoy(byte[] decoyKey, String user) {
        byte[] zero = new byte[Scram.KEY_BYTES];
        return new ScramVerifier(Arrays.copyOf(Scram.hmac(decoyKey, user), SALT_BYTES), zero, zero);
    }

    /** Returns null if the text is malformed. */
    static @Nullable ScramVerifier decode(String text) {
        Matcher fields = FORMAT.matcher(text);
        Base64.Decoder base64 = Base64.getDecoder();
        return fields.matches()
                ? new ScramVerifier(
                        base64.decode(fields.group(1)), base64.decode(fields.group(2)), base64.decode(fields.group(3)))
                : null;
    }

    String encode() {
        return PREFIX + Scram.base64(salt) + "$" + Scram.base64(storedKey) + ":" + Scram.base64(serverKey);
    }

    byte[] salt() {
        return salt.clone();
    }

    /** Compares in constant time. */
    boolean hasClientKey(byte[] key) {
        return MessageDigest.isEqual(storedKey, Scram.hash(key));
    }

    boolean accepts(byte[] proof, String authMessage) {
        return proof.length == Scram.KEY_BYTES && hasClientKey(Scram.xor(proof, Scram.hmac(storedKey, authMessage)));
    }

    byte[] sign(String authMessage) {
        return Scram.hmac(serverKey, authMessage);
    }
}
