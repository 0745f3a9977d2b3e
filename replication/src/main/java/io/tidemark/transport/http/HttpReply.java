package io.tidemark.transport.http;

import java.nio.charset.StandardCharsets;

/** An immutable reply, which many connections may share. */
public final class HttpReply {
    private static final String DENY_ALL =
            "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    final int status;
    final String contentType;
    final String securityPolicy;
    final byte[] body;

    private HttpReply(int status, String contentType, String securityPolicy, String body) {
        this.status = status;
        this.contentType = contentType + "; charset=utf-8";
        this.securityPolicy = securityPolicy;
        this.body = body.getBytes(StandardCharsets.UTF_8);
    }

    public static HttpReply of(int status, String contentType, String body) {
        return new HttpReply(status, contentType, DENY_ALL, body);
    }

    public static HttpReply error(int status, String message) {
        return of(status, "text/plain", message + "\n");
    }

    /** Returns a page that may use only what the given Content-Security-Policy directives allow. */
    public static HttpReply page(String html, String allowed) {
        return new HttpReply(200, "text/html", DENY_ALL + "; " + allowed, html);
    }
}
