package io.tidemark.broker.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.transport.http.HttpReply;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Objects;

/** Assembles the status page. It contains no cluster data, and its policy allows only its own script and style. */
final class StatusPage {
    private StatusPage() {}

    static HttpReply load() {
        String style = resource("status.css");
        String script = resource("status.js");
        return HttpReply.page(
                resource("status.html").replace("/* status.css */", style).replace("/* status.js */", script),
                "style-src " + hash(style) + "; script-src " + hash(script)
                        + "; connect-src 'self'; img-src data:; require-trusted-types-for 'script'");
    }

    private static String resource(String name) {
        try (InputStream in = Objects.requireNonNull(StatusPage.class.getResourceAsStream(name), name)) {
            // Browsers normalize line endings before they compute the hash.
            return new String(in.readAllBytes(), UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String hash(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
            return "'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM must provide SHA-256", e);
        }
    }
}
