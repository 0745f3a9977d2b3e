package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.internal.TlsCache;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.apache.zookeeper.common.QuorumX509Util;
import org.jspecify.annotations.Nullable;

/** Mutual TLS on the quorum and election ports. Thread-safe. */
final class TlsPeerSockets extends QuorumX509Util {
    private final TlsCache tls;

    TlsPeerSockets(TlsCache tls) {
        this.tls = tls;
    }

    /** Returns the parameters for the accepting side of a connection. */
    static SSLParameters accepting() {
        SSLParameters parameters = protocols();
        parameters.setNeedClientAuth(true);
        return parameters;
    }

    private static SSLParameters protocols() {
        SSLParameters parameters = new SSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
        return parameters;
    }

    @Override
    public SSLSocket createSSLSocket() throws IOException {
        SSLParameters parameters = protocols();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        SSLSocket socket = (SSLSocket) factory().createSocket();
        socket.setSSLParameters(parameters);
        return socket;
    }

    @Override
    public SSLSocket createSSLSocket(Socket accepted, byte @Nullable [] alreadyRead) throws IOException {
        var consumed = new ByteArrayInputStream(alreadyRead == null ? new byte[0] : alreadyRead);
        SSLSocket socket = (SSLSocket) factory().createSocket(accepted, consumed, true);
        socket.setSSLParameters(accepting());
        return socket;
    }

    /** The inherited method builds a context from the system properties. */
    @Override
    public int getSslHandshakeTimeoutMillis() {
        return DEFAULT_HANDSHAKE_DETECTION_TIMEOUT_MILLIS;
    }

    private SSLSocketFactory factory() throws IOException {
        try {
            return tls.get().context().getSocketFactory();
        } catch (CoordinationException unusable) {
            // The next connection reads the files again.
            throw new IOException(unusable.getMessage(), unusable);
        }
    }
}
