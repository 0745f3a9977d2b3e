package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/** A client's PLAIN message (RFC 4616), which is checked against the user's SCRAM-SHA-256 keys. Immutable. */
public final class PlainLogin {

    public static final String MECHANISM = "PLAIN";

    /** Fits two user names and the longest password that the command line accepts. */
    private static final int BYTES_MAX = 5 * 1024;

    private final String user;
    private final String loggableUser;
    private final char[] password;
    private final ScramVerifier verifier;

    /** Parses the message, without deriving a key. */
    public PlainLogin(ScramUsers users, byte[] message) throws ScramException {
        String[] fields = decode(message).split("\0", -1);
        if (fields.length != 3) {
            throw malformed("it must be an authorization id, a user name and a password, separated by NUL");
        }
        user = fields[1];
        if (user.isEmpty() || fields[2].isEmpty()) {
            throw new ScramException("the " + (user.isEmpty() ? "user name" : "password") + " is empty");
        }
        if (!fields[0].isEmpty() && !fields[0].equals(user)) {
            throw ScramException.otherAuthorizationId();
        }
        loggableUser = users.loggableName(user);
        password = fields[2].toCharArray();
        verifier = users.verifier(user, ScramHash.SHA_256);
    }

    private static String decode(byte[] message) throws ScramException {
        if (message.length > BYTES_MAX) {
            throw malformed("longer than " + BYTES_MAX + " bytes");
        }
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(message)).toString();
        } catch (CharacterCodingException e) {
            throw malformed("not UTF-8");
        }
    }

    private static ScramException malformed(String problem) {
        return new ScramException("malformed PLAIN message: " + problem);
    }

    /** Returns the claimed name. */
    public String user() {
        return user;
    }

    /** Returns the claimed name for the server's log, unless it is unknown. */
    public String loggableUser() {
        return loggableUser;
    }

    /** Derives a key, which takes the same few milliseconds for known and unknown users. */
    public boolean isCorrect() {
        return verifier.hasPassword(password);
    }
}
