package io.tidemark.coordination.zk;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The client side of a DIGEST-MD5 exchange (RFC 2831, qop {@code auth}), which authenticates both parties without
 * sending the password. The JDK's implementation is avoided because it logs the password at FINEST. Not thread-safe.
 */
final class DigestMd5 {
    private static final Pattern DIRECTIVE =
            Pattern.compile("\\s*([\\w-]+)\\s*=\\s*(?:\"((?:[^\"\\\\]|\\\\.)*)\"|([^\\s,\"]*))\\s*(?:,|$)");

    private static final String COUNT = "00000001";
    private static final String QUALITY = "auth";

    private final String user;
    private final String service;
    private final String clientNonce;
    private String proof = "";

    /** {@code service} is the digest URI. The nonce must be random and never reused. */
    DigestMd5(String user, String service, String clientNonce) {
        this.user = user;
        this.service = service;
        this.clientNonce = clientNonce;
    }

    /** Returns the response, or empty if the challenge is unsupported. Does not retain the password. */
    Optional<byte[]> respond(byte[] challenge, String password) {
        Map<String, String> offered = directives(challenge);
        String nonce = offered.getOrDefault("nonce", "");
        boolean offersQuality = Arrays.asList(
                        offered.getOrDefault("qop", QUALITY).split("[,\\s]+"))
                .contains(QUALITY);
        if (nonce.isEmpty()
                || !offersQuality
                || !offered.getOrDefault("algorithm", "").equals("md5-sess")) {
            return Optional.empty();
        }
        String realm = offered.getOrDefault("realm", "");
        byte[] secret = md5(bytes(user), bytes(":"), bytes(realm), bytes(":"), bytes(password));
        String key = hex(md5(secret, utf8(":" + nonce + ":" + clientNonce)));
        Arrays.fill(secret, (byte) 0);
        proof = response(key, nonce, ":" + service);
        String text = "charset=utf-8,username=" + quoted(user) + ",realm=" + quoted(realm) + ",nonce=" + quoted(nonce)
                + ",nc=" + COUNT + ",cnonce=" + quoted(clientNonce) + ",digest-uri=" + quoted(service)
                + ",response=" + response(key, nonce, "AUTHENTICATE:" + service) + ",qop=" + QUALITY;
        return Optional.of(utf8(text));
    }

    /** Returns whether the server's final message proves that it knows the password; false before {@link #respond}. */
    boolean isProof(byte[] message) {
        String given = directives(message).getOrDefault("rspauth", "");
        return !proof.isEmpty() && MessageDigest.isEqual(utf8(proof), utf8(given));
    }

    private String response(String key, String nonce, String subject) {
        String hashed = hex(md5(utf8(subject)));
        return hex(md5(utf8(String.join(":", key, nonce, COUNT, clientNonce, QUALITY, hashed))));
    }

    private static Map<String, String> directives(byte[] message) {
        Map<String, String> found = new HashMap<>();
        Matcher matcher = DIRECTIVE.matcher(new String(message, StandardCharsets.UTF_8));
        while (matcher.lookingAt()) {
            String quoted = matcher.group(2);
            String value = quoted == null ? matcher.group(3) : quoted.replaceAll("\\\\(.)", "$1");
            found.putIfAbsent(matcher.group(1), value);
            if (matcher.end() == matcher.regionEnd()) {
                break;
            }
            matcher.region(matcher.end(), matcher.regionEnd());
        }
        return found;
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /** The RFC requires ISO 8859-1 where possible, and UTF-8 otherwise. */
    private static byte[] bytes(String text) {
        Charset latin = StandardCharsets.ISO_8859_1;
        return latin.newEncoder().canEncode(text) ? text.getBytes(latin) : utf8(text);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static byte[] md5(byte[]... parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            for (byte[] part : parts) {
                digest.update(part);
            }
            return digest.digest();
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this JVM has no MD5, which SASL with ZooKeeper needs", missing);
        }
    }
}
