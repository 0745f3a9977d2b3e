package io.tidemark.transport.http;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.agrona.concurrent.NanoClock;

/**
 * Bounds a server's sockets and reply memory. At a limit the oldest connection is closed, because rejecting the newest
 * would let slow clients lock out health checks. Server thread only.
 */
final class HttpConnections {
    static final int CONNECTIONS_MAX = 128;
    static final int REPLY_BYTES_MAX = 8 * 1024 * 1024;

    /** Smaller replies fit in the socket buffer and are not accounted. */
    private static final int LARGE_REPLY_BYTES = 32 * 1024;

    /** In the order of opening. A connection stays here until its socket is closed, because a close can fail. */
    private final Map<HttpExchange, Long> openedNs = new LinkedHashMap<>();

    private final Set<HttpExchange> idle = new LinkedHashSet<>();
    private final Set<HttpExchange> active = new LinkedHashSet<>();
    private final Map<HttpExchange, HttpReply> sending = new LinkedHashMap<>();
    private final NanoClock clock;

    HttpConnections(NanoClock clock) {
        this.clock = clock;
    }

    void opened(HttpExchange exchange) {
        openedNs.put(exchange, clock.nanoTime());
        idle(exchange);
    }

    void closed(HttpExchange exchange) {
        openedNs.remove(exchange);
        remove(exchange);
    }

    void closeOpenedBefore(long timeNs) {
        for (HttpExchange exchange : List.copyOf(openedNs.keySet())) {
            if (openedNs.getOrDefault(exchange, timeNs) - timeNs < 0) {
                exchange.close();
            }
        }
    }

    /** Tracks a connection that is new, or has sent its reply and waits for the client to close. */
    void idle(HttpExchange exchange) {
        remove(exchange);
        if (idle.size() + active.size() >= CONNECTIONS_MAX) {
            // Neither kind can displace the other completely.
            closeOldest(idle.size() >= CONNECTIONS_MAX / 4 ? idle : active);
        }
        idle.add(exchange);
    }

    void requested(HttpExchange exchange) {
        idle.remove(exchange);
        active.add(exchange);
    }

    /** The new reply is always sent, even if it alone exceeds the limit. */
    void sending(HttpExchange exchange, HttpReply reply) {
        if (reply.length >= LARGE_REPLY_BYTES) {
            while (bytesExcept(reply) > REPLY_BYTES_MAX) {
                closeOldest(sending.keySet());
            }
            sending.put(exchange, reply);
        }
    }

    /** Makes the connection the last to be closed for memory. */
    void progressed(HttpExchange exchange) {
        HttpReply reply = sending.remove(exchange);
        if (reply != null) {
            sending.put(exchange, reply);
        }
    }

    private void remove(HttpExchange exchange) {
        idle.remove(exchange);
        active.remove(exchange);
        sending.remove(exchange);
    }

    private long bytesExcept(HttpReply reply) {
        return sending.values().stream()
                .distinct()
                .filter(other -> other != reply)
                .mapToLong(other -> other.heapBytes)
                .sum();
    }

    private void closeOldest(Set<HttpExchange> exchanges) {
        HttpExchange oldest = exchanges.iterator().next();
        remove(oldest);
        oldest.close();
    }
}
