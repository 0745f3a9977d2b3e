package io.tidemark.security.internal;

import static io.tidemark.security.internal.ScramHash.SHA_256;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;

/** The client side of one SCRAM-SHA-256 login. Not thread-safe. */
public final class ScramClient {

    /** No channel binding and no authorization id. */
    private static final String HEADER = "n,,";

    private final ScramLogin login;
    private final String nonce;
    private final String firstBare;
    private byte[] serverSignature = {};

    public ScramClient(ScramLogin login) {
        this(login, Scram.nonce());
    }

    ScramClient(ScramLogin login, String nonce) {
        this.login = login;
        this.nonce = nonce;
        this.firstBare = "n=" + ScramMessage.escape(login.user()) + ",r=" + nonce;
    }

    public byte[] firstMessage() {
        return (HEADER + firstBare).getBytes(UTF_8);
    }

    /** Returns the proof of the password for the server's challenge. */
    public byte[] finalMessage(byte[] serverFirst) throws ScramException {
        ScramMessage challenge = new ScramMessage(serverFirst);
        String combined = challenge.nonce(0);
        if (!combined.startsWith(nonce) || combined.equals(nonce)) {
            throw ScramMessage.malformed("the broker's nonce does not extend the client's");
        }
        int iterations = challenge.number(2, 'i');
        if (!Scram.allowsIterations(iterations)) {
            throw new ScramException("the broker's iteration count is not between " + Scram.ITERATIONS_MIN + " and "
                    + Scram.ITERATIONS_MAX);
        }
        byte[] salted = login.saltedPassword(challenge.bytes(1, 's'), iterations);
        String withoutProof = "c=" + Scram.base64(HEADER.getBytes(UTF_8)) + ",r=" + combined;
        String authMessage = firstBare + "," + challenge.text(0, challenge.size()) + "," + withoutProof;
        byte[] clientKey = SHA_256.clientKey(salted);
        byte[] proof = Scram.xor(clientKey, SHA_256.hmac(SHA_256.digest(clientKey), authMessage));
        serverSignature = SHA_256.hmac(SHA_256.serverKey(salted), authMessage);
        return (withoutProof + ",p=" + Scram.base64(proof)).getBytes(UTF_8);
    }

    /** Checks that the server has the user's verifier. */
    public void verify(byte[] serverFinal) throws ScramException {
        if (!MessageDigest.isEqual(serverSignature, new ScramMessage(serverFinal).bytes(0, 'v'))) {
            throw new ScramException("the broker's signature is wrong, so it does not know this user's credentials");
        }
    }
}
