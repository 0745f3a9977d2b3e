package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.WireFormatException;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * Replies to HTTP, and to TLS at a port without it. The first four bytes of HTTP are not a valid frame length. Other
 * protocols get no reply: a Kafka client would read text as a size, and allocate that much.
 */
final class ForeignProtocols {
    static final String NATIVE_PORT = "This is the native port of a Tidemark broker";
    static final String KAFKA_PORT = "This is the Kafka port of a Tidemark broker";

    private static final Set<String> METHODS = Set.of("GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC", "PRI ");

    private ForeignProtocols() {}

    /** Throws {@link WireFormatException} if the first read is HTTP, after it has replied to a request. */
    static void rejectHttp(ByteBuf bytes, Framing framing, boolean isOutbound, SendBuffer out) {
        final String start = bytes.toString(
                bytes.readerIndex(), Math.min(Integer.BYTES, bytes.readableBytes()), StandardCharsets.US_ASCII);
        if (isOutbound && start.equals("HTTP")) {
            throw new WireFormatException("wrong port: the peer is an HTTP server, such as a broker's status page");
        }
        if (!isOutbound && METHODS.contains(start)) {
            final String body = (framing == Framing.RAW ? KAFKA_PORT : NATIVE_PORT)
                    + ". Its status page is at the address in http.listen (--http).\n";
            reply(
                    out,
                    "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: " + body.length()
                            + "\r\nConnection: close\r\n\r\n" + body);
            throw new WireFormatException(
                    "frame length out of range, because the peer sent HTTP; the status page is at http.listen");
        }
    }

    /** Any reply that is not a TLS record tells a client that retrying is useless. */
    static void rejectTls(SendBuffer out) {
        reply(out, "TLS is not enabled\n");
    }

    private static void reply(SendBuffer out, String text) {
        final byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        out.copy(Buffers.wrap(bytes), 0, bytes.length);
        out.flush();
    }
}
