package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** The functions of SCRAM that depend on its hash algorithm. */
public enum ScramHash {
    SHA_256(256),
    SHA_512(512);

    private final int bits;

    ScramHash(int bits) {
        this.bits = bits;
    }

    /** Returns the name of the SASL mechanism. */
    public String mechanism() {
        return "SCRAM-SHA-" + bits;
    }

    int keyBytes() {
        return bits / Byte.SIZE;
    }

    /** Hashes the password's UTF-8 bytes. Like Kafka's clients, it does not apply SASLprep. Takes milliseconds. */
    byte[] saltedPassword(char[] password, byte[] salt, int iterations) {
        PBEKeySpec spec = new PBEKeySpec(password, salt, iterations, bits);
        try {
            return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA" + bits)
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        } finally {
            spec.clearPassword();
        }
    }

    byte[] clientKey(byte[] saltedPassword) {
        return hmac(saltedPassword, "Client Key");
    }

    byte[] serverKey(byte[] saltedPassword) {
        return hmac(saltedPassword, "Server Key");
    }

    byte[] hmac(byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance("HmacSHA" + bits);
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            return mac.doFinal(text.getBytes(UTF_8));
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    byte[] digest(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-" + bits).digest(bytes);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    private IllegalStateException unsupported(GeneralSecurityException cause) {
        return new IllegalStateException("the JVM's security providers cannot compute " + mechanism(), cause);
    }
}
