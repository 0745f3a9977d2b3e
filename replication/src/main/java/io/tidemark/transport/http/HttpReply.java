package io.tidemark.transport.http;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An immutable reply, which many connections may share. */
public final class HttpReply {
    private static final String DENY_ALL =
            "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    static final int CHUNK_BYTES = 16 * 1024;

    /** A longer body is rendered again for each connection instead of being kept. */
    static final int KEPT_BYTES_MAX = 256 * 1024;

    final int status;
    final String contentType;
    final String securityPolicy;
    final long length;
    /** The memory that the reply holds while it is being sent. */
    final long heapBytes;

    private final byte @Nullable [] kept;
    private final Iterable<String> pieces;

    private HttpReply(int status, String contentType, String securityPolicy, Iterable<String> body, long sourceBytes) {
        this.status = status;
        this.contentType = contentType + "; charset=utf-8";
        this.securityPolicy = securityPolicy;
        ByteArrayOutputStream start = new ByteArrayOutputStream();
        long total = 0;
        for (String piece : body) {
            byte[] bytes = piece.getBytes(StandardCharsets.UTF_8);
            total += bytes.length;
            if (total <= KEPT_BYTES_MAX) {
                start.writeBytes(bytes);
            }
        }
        length = total;
        kept = total <= KEPT_BYTES_MAX ? start.toByteArray() : null;
        pieces = kept == null ? body : List.of();
        heapBytes = kept == null ? sourceBytes : total;
    }

    public static HttpReply of(int status, String contentType, String body) {
        return of(status, contentType, List.of(body), body.length());
    }

    /**
     * Renders the body once to find its length, so a failure to render is thrown here.
     *
     * @param body yields the same short pieces on every iteration
     * @param sourceBytes the estimated memory of the data behind the body
     */
    public static HttpReply of(int status, String contentType, Iterable<String> body, long sourceBytes) {
        return new HttpReply(status, contentType, DENY_ALL, body, sourceBytes);
    }

    public static HttpReply error(int status, String message) {
        return of(status, "text/plain", message + "\n");
    }

    /** Returns a page that may use only what the given Content-Security-Policy directives allow. */
    public static HttpReply page(String html, String allowed) {
        return new HttpReply(200, "text/html", DENY_ALL + "; " + allowed, List.of(html), html.length());
    }

    /** Returns whether reading a chunk has to render it. */
    boolean isStreamed() {
        return kept == null;
    }

    /** One connection's position in the body. Used by one thread at a time. */
    final class Reader {
        private @Nullable Iterator<String> rest;
        private ByteBuffer piece = ByteBuffer.wrap(kept == null ? new byte[0] : kept);
        private long left = length;

        boolean hasNext() {
            return left > 0;
        }

        byte[] next() {
            ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, left));
            while (chunk.hasRemaining()) {
                if (!piece.hasRemaining()) {
                    rest = rest == null ? pieces.iterator() : rest;
                    piece = ByteBuffer.wrap(rest.next().getBytes(StandardCharsets.UTF_8));
                }
                int count = Math.min(chunk.remaining(), piece.remaining());
                chunk.put(piece.array(), piece.position(), count);
                piece.position(piece.position() + count);
            }
            left -= chunk.capacity();
            return chunk.array();
        }
    }
}
