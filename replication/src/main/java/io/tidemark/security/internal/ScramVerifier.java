package io.tidemark.security.internal;

import java.security.MessageDigest;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The salted hashes that a server stores in place of a password. */
final class ScramVerifier {

    static final int SALT_BYTES = 16;

    /** Salt length and iterations are the same for all users; otherwise a challenge would show that a user exists. */
    static final int ITERATIONS = Scram.ITERATIONS_MIN;

    private static final Pattern FORMAT_256 = format(ScramHash.SHA_256, "([A-Za-z0-9+/]{43}=)");
    private static final Pattern FORMAT_512 = format(ScramHash.SHA_512, "([A-Za-z0-9+/]{86}==)");

    private final ScramHash hash;
    private final byte[] salt;
    private final byte[] storedKey;
    private final byte[] serverKey;

    private ScramVerifier(ScramHash hash, byte[] salt, byte[] storedKey, byte[] serverKey) {
        this.hash = hash;
        this.salt = salt;
        this.storedKey = storedKey;
        this.serverKey = serverKey;
    }

    private static String prefix(ScramHash hash) {
        return hash.mechanism() + "$" + ITERATIONS + ":";
    }

    private static Pattern format(ScramHash hash, String key) {
        return Pattern.compile(Pattern.quote(prefix(hash)) + "([A-Za-z0-9+/]{22}==)\\$" + key + ":" + key);
    }

    static ScramVerifier of(ScramHash hash, char[] password, byte[] salt) {
        byte[] salted = hash.saltedPassword(password, salt, ITERATIONS);
        return new ScramVerifier(hash, salt, hash.digest(hash.clientKey(salted)), hash.serverKey(salted));
    }

    /** Returns a verifier that accepts nothing, since no known key hashes to zero. */
    static ScramVerifier decoy(ScramHash hash, byte[] salt) {
        byte[] zero = new byte[hash.keyBytes()];
        return new ScramVerifier(hash, salt, zero, zero);
    }

    /** Returns null if the text is malformed. */
    static @Nullable ScramVerifier decode(ScramHash hash, String text) {
        Matcher fields = (hash == ScramHash.SHA_256 ? FORMAT_256 : FORMAT_512).matcher(text);
        Base64.Decoder base64 = Base64.getDecoder();
        return fields.matches()
                ? new ScramVerifier(
                        hash,
                        base64.decode(fields.group(1)),
                        base64.decode(fields.group(2)),
                        base64.decode(fields.group(3)))
                : null;
    }

    String encode() {
        return prefix(hash) + Scram.base64(salt) + "$" + Scram.base64(storedKey) + ":" + Scram.base64(serverKey);
    }

    byte[] salt() {
        return salt.clone();
    }

    /** Compares in constant time. */
    boolean hasClientKey(byte[] key) {
        return MessageDigest.isEqual(storedKey, hash.digest(key));
    }

    /** Takes milliseconds, also for a decoy. */
    boolean hasPassword(char[] password) {
        return hasClientKey(hash.clientKey(hash.saltedPassword(password, salt, ITERATIONS)));
    }

    boolean accepts(byte[] proof, String authMessage) {
        return proof.length == hash.keyBytes() && hasClientKey(Scram.xor(proof, hash.hmac(storedKey, authMessage)));
    }

    byte[] sign(String authMessage) {
        return hash.hmac(serverKey, authMessage);
    }
}
