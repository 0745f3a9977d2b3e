package io.tidemark.transport;

import java.net.UnknownHostException;
import java.util.concurrent.TimeUnit;

/** The arguments of {@link Transport#connect}. One timeout covers the lookup, all addresses and the TLS handshake. */
record ConnectRequest(String host, int port, long startNs, long timeoutNs) {
    String peer() {
        return host + ":" + port;
    }

    /** Returns at least 1, because 0 means no timeout to Netty. */
    long leftMs(long nowNs) {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(timeoutNs - (nowNs - startNs)));
    }

    TransportException timedOut(String details) {
        return new TransportException(
                "cannot connect: address=" + peer() + ", timeoutMs=" + leftMs(startNs) + details, null);
    }

    TransportException failed(Throwable cause) {
        final String text = cause instanceof UnknownHostException ? "unknown host" : String.valueOf(cause.getMessage());
        return new TransportException("cannot connect: address=" + peer() + ", cause=" + text, cause);
    }
}
