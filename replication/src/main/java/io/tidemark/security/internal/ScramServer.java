package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.security.Principal;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The server side of one SCRAM login. It does no I/O and no key derivation. Not thread-safe. */
public final class ScramServer {

    private enum State {
        FIRST,
        FINAL,
        ENDED
    }

    private final ScramUsers users;
    private final ScramHash hash;
    private final String serverNonce;
    private State state = State.FIRST;
    private String user = "";
    private String header = "";
    private String clientNonce = "";
    private String transcript = "";
    private @Nullable Principal principal;

    public ScramServer(ScramUsers users, ScramHash hash) {
        this(users, hash, Scram.nonce());
    }

    ScramServer(ScramUsers users, ScramHash hash, String serverNonce) {
        this.users = users;
        this.hash = hash;
        this.serverNonce = serverNonce;
    }

    /** Returns the reply to the client's first or final message. A failure ends the exchange. */
    public byte[] respond(byte[] message) throws ScramException {
        State current = state;
        state = State.ENDED;
        String reply = switch (current) {
            case FIRST -> challenge(new ScramMessage(message));
            case FINAL -> verify(new ScramMessage(message));
            case ENDED -> throw new ScramException("the login has already ended");
        };
        return reply.getBytes(UTF_8);
    }

    /** Returns null until the client has proved its password. */
    public @Nullable Principal principal() {
        return principal;
    }

    /** Returns the claimed name for the server's log. An unknown name is withheld: it may be a misplaced password. */
    public String loggableUser() {
        return users.loggableName(user);
    }

    /** Returns whether the claimed user exists without keys for this mechanism. Only for the server's log. */
    public boolean lacksKeys() {
        return users.lacksKeys(user, hash);
    }

    private String challenge(ScramMessage first) throws ScramException {
        if (!first.part(0).equals("n") && !first.part(0).equals("y")) {
            throw ScramMessage.malformed("it must start with n or y; channel binding is not supported");
        }
        user = first.name(2, 'n');
        if (!first.part(1).isEmpty() && !first.name(1, 'a').equals(user)) {
            throw ScramException.otherAuthorizationId();
        }
        clientNonce = first.nonce(3);
        header = first.text(0, 2) + ",";
        String challenge = "r=" + clientNonce + serverNonce + ",s="
                + Scram.base64(users.verifier(user, hash).salt()) + ",i=" + ScramVerifier.ITERATIONS;
        transcript = first.text(2, first.size()) + "," + challenge;
        state = State.FINAL;
        return challenge;
    }

    private String verify(ScramMessage last) throws ScramException {
        String expected = clientNonce + serverNonce;
        String nonce = last.nonce(1);
        // librdkafka before 2.6.1 repeats its own nonce. The proof still covers the server's, so replays fail.
        boolean isSameNonce = nonce.equals(expected) || nonce.equals(clientNonce + expected);
        if (!isSameNonce || !Arrays.equals(last.bytes(0, 'c'), header.getBytes(UTF_8))) {
            throw ScramMessage.malformed("the nonce or the header has changed");
        }
        int proofIndex = last.size() - 1;
        String authMessage = transcript + "," + last.text(0, proofIndex);
        ScramVerifier verifier = users.verifier(user, hash);
        if (!verifier.accepts(last.bytes(proofIndex, 'p'), authMessage)) {
            throw ScramException.wrongPassword();
        }
        principal = new Principal(user);
        return "v=" + Scram.base64(verifier.sign(authMessage));
    }
}
