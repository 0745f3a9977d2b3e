package io.tidemark.security.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.List;

/** A received SCRAM message: comma-separated attributes at fixed positions. */
final class ScramMessage {

    private static final int BYTES_MAX = 2048;

    private final List<String> parts;

    ScramMessage(byte[] bytes) throws ScramException {
        if (bytes.length > BYTES_MAX) {
            throw malformed("longer than " + BYTES_MAX + " bytes");
        }
        try {
            parts = List.of(
                    UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString().split(",", -1));
        } catch (CharacterCodingException e) {
            throw malformed("not UTF-8");
        }
        if (parts.stream().anyMatch(part -> part.startsWith("m=") || part.equalsIgnoreCase("tokenauth=true"))) {
            throw new ScramException("mandatory SCRAM extensions and delegation tokens are not supported");
        }
    }

    static String escape(String name) {
        return name.replace("=", "=3D").replace(",", "=2C");
    }

    static ScramException malformed(String problem) {
        return new ScramException("malformed SCRAM message: " + problem);
    }

    int size() {
        return parts.size();
    }

    /** Returns an empty string beyond the last part. */
    String part(int index) {
        return index < parts.size() ? parts.get(index) : "";
    }

    /** Returns a range of parts exactly as received, which is what the signatures cover. */
    String text(int from, int to) {
        return String.join(",", parts.subList(from, to));
    }

    String value(int index, char attribute) throws ScramException {
        String part = part(index);
        if (part.length() <= 2 || !part.startsWith(attribute + "=")) {
            throw malformed("attribute " + attribute + " is missing");
        }
        return part.substring(2);
    }

    String name(int index, char attribute) throws ScramException {
        String escaped = value(index, attribute);
        String name = escaped.replace("=2C", ",").replace("=3D", "=");
        if (!escape(name).equals(escaped)) {
            throw malformed("invalid escape in the user name");
        }
        return name;
    }

    String nonce(int index) throws ScramException {
        String nonce = value(index, 'r');
        if (nonce.chars().anyMatch(c -> c < '!' || c > '~')) {
            throw malformed("the nonce is not printable ASCII");
        }
        return nonce;
    }

    byte[] bytes(int index, char attribute) throws ScramException {
        try {
            return Base64.getDecoder().decode(value(index, attribute));
        } catch (IllegalArgumentException e) {
            throw malformed("attribute " + attribute + " is not Base64");
        }
    }

    int number(int index, char attribute) throws ScramException {
        try {
            return Integer.parseInt(value(index, attribute));
        } catch (NumberFormatException e) {
            throw malformed("attribute " + attribute + " is not an integer");
        }
    }
}
