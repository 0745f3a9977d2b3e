package io.tidemark.security.internal;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;

/** The functions and limits of SCRAM (RFC 5802 and RFC 7677) that are the same for every {@link ScramHash}. */
public final class Scram {

    /** The mechanism of the native protocol. Every user has keys for it. */
    public static final String MECHANISM = "SCRAM-SHA-256";

    static final int ITERATIONS_MIN = 4096;

    /** Bounds the work that a server can demand of a client. */
    static final int ITERATIONS_MAX = 16_384;

    private static final int NONCE_BYTES = 18;
    private static final SecureRandom RANDOM = new SecureRandom();

    private Scram() {}

    static byte[] xor(byte[] left, byte[] right) {
        byte[] result = new byte[left.length];
        for (int i = 0; i < result.length; i++) {
            result[i] = (byte) (left[i] ^ right[i]);
        }
        return result;
    }

    static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    static String nonce() {
        return HexFormat.of().formatHex(randomBytes(NONCE_BYTES));
    }

    static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    static boolean allowsIterations(int count) {
        return count >= ITERATIONS_MIN && count <= ITERATIONS_MAX;
    }
}
