package io.tidemark.transport;

import io.netty.handler.ssl.NotSslRecordException;
import io.tidemark.text.LogText;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Explains TLS failures. One that a retry cannot fix becomes an {@link AuthenticationFailure}. None becomes a {@link
 * ConnectionRefusedException}, so none is evidence that the peer has exited.
 */
final class TlsErrors {
    private static final int CAUSES_MAX = 16;

    private TlsErrors() {}

    static boolean isDisconnect(Throwable failure) {
        return failure instanceof IOException && !(failure instanceof SSLException);
    }

    static Throwable explain(Throwable failure, boolean isOutbound, boolean isEstablished) {
        if (isDisconnect(failure)) {
            return isEstablished ? failure : closedInHandshake();
        }
        if (has(failure, NotSslRecordException.class)) {
            // Netty's message may quote the bytes.
            return isEstablished || !isOutbound
                    ? new TransportException("received a malformed TLS record", null)
                    : new AuthenticationFailure(
                            "the broker does not use TLS; set its ssl.keystore.location, or check the port");
        }
        final Throwable root = causes(failure).reduce(failure, (outer, inner) -> inner);
        final String detail = LogText.escape(root.getMessage() == null ? root : root.getMessage());
        final String advice = has(failure, CertificateException.class)
                ? certificateAdvice(failure, detail, isOutbound ? "broker" : "client")
                : alertAdvice(detail);
        return advice == null
                ? new TransportException("TLS failed: " + detail, failure)
                : new AuthenticationFailure("TLS handshake failed (" + detail + "): " + advice);
    }

    /** A broker that is stopping does this too, so it is retried. */
    static TransportException closedInHandshake() {
        return new TransportException(
                "the peer closed the connection during the TLS handshake; check that it has TLS enabled", null);
    }

    private static String certificateAdvice(Throwable failure, String detail, String peer) {
        final String certificate = "the " + peer + "'s certificate ";
        if (has(failure, CertificateExpiredException.class) || has(failure, CertificateNotYetValidException.class)) {
            return certificate + "has expired or is not valid yet; renew it, or check the clocks";
        }
        return detail.matches("No (subject alternative|name matching).*")
                ? certificate + "is for another host name; connect by that name, or"
                        + " add this one to its subject alternative names"
                : certificate + "is not trusted; check ssl.truststore.location";
    }

    /** The JDK exposes an alert only in the message. */
    private static @Nullable String alertAdvice(String detail) {
        if (detail.matches(".*Received fatal alert: (\\w*certificate\\w*|unknown_ca)")) {
            return "the peer requires a certificate, and the local one is missing, expired or not trusted there;"
                    + " check ssl.keystore.location";
        }
        if (detail.matches(".*Received fatal alert: (handshake_failure|protocol_version|insufficient_security)")) {
            return "check ssl.enabled.protocols and ssl.cipher.suites, and whether the peer requires a certificate";
        }
        return null;
    }

    private static boolean has(Throwable failure, Class<? extends Throwable> type) {
        return causes(failure).anyMatch(type::isInstance);
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX);
    }
}
