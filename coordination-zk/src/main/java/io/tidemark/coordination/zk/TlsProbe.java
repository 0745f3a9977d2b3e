package io.tidemark.coordination.zk;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.internal.HandshakeSocket;
import io.tidemark.coordination.internal.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.zookeeper.client.ConnectStringParser;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses a failing TLS connection by performing a handshake with each server. ZooKeeper's client retries forever and
 * does not distinguish a rejected certificate from an unreachable server. Only {@link #cancel} is thread-safe.
 */
final class TlsProbe {
    private static final int CAUSES_MAX = 16;
    /** The wait for a rejection of the client certificate, which arrives after the client's handshake completes. */
    private static final int ALERT_TIMEOUT_MS = 1_000;

    private final Supplier<TlsMaterial> material;
    private final String servers;
    private final int timeoutMs;
    private volatile boolean cancelled;
    private volatile @Nullable Socket open;

    private enum Outcome {
        ACCEPTED,
        REJECTED,
        UNKNOWN
    }

    TlsProbe(Supplier<TlsMaterial> material, String servers, Duration timeout) {
        this.material = material;
        this.servers = servers;
        this.timeoutMs = Math.toIntExact(timeout.toMillis());
    }

    /**
     * Probes all servers with the present TLS files, blocking. Returns a rejection if the files cannot be read, or if
     * no server accepted and at least half rejected. With fewer rejections, the cause is that the others are down.
     */
    Optional<CoordinationException> rejection() {
        SSLContext context;
        try {
            context = material.get().context();
        } catch (CoordinationException unusable) {
            return Optional.of(unusable);
        }
        List<InetSocketAddress> all = new ConnectStringParser(servers).getServerAddresses();
        List<String> rejections = new ArrayList<>();
        for (InetSocketAddress server : all) {
            if (cancelled || probe(context, server, rejections) == Outcome.ACCEPTED) {
                return Optional.empty();
            }
        }
        if (2 * rejections.size() < all.size()) {
            return Optional.empty();
        }
        return Optional.of(new AccessDeniedException("TLS handshake with ZooKeeper failed on the certificates: "
                + rejections.get(0) + ", servers=" + servers
                + "; check the trust store, the host name in the server's certificate, and the client's own"
                + " certificate"));
    }

    private Outcome probe(SSLContext context, InetSocketAddress server, List<String> rejections) {
        try (Socket plain = new HandshakeSocket(() -> true)) {
            open = plain;
            plain.connect(new InetSocketAddress(server.getHostString(), server.getPort()), timeoutMs);
            plain.setSoTimeout(timeoutMs);
            return handshake(context, plain, server);
        } catch (IOException failed) {
            if (!isRejection(failed)) {
                return Outcome.UNKNOWN;
            }
            rejections.add("server=" + server.getHostString() + ":" + server.getPort() + ", reason=" + failed);
            return Outcome.REJECTED;
        } finally {
            open = null;
        }
    }

    private Outcome handshake(SSLContext context, Socket plain, InetSocketAddress server) throws IOException {
        try (SSLSocket socket = (SSLSocket)
                context.getSocketFactory().createSocket(plain, server.getHostString(), server.getPort(), true)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(parameters);
            socket.startHandshake();
            return awaitAlert(socket);
        }
    }

    private Outcome awaitAlert(SSLSocket socket) throws IOException {
        socket.setSoTimeout(Math.min(timeoutMs, ALERT_TIMEOUT_MS));
        try {
            return socket.getInputStream().read() < 0 ? Outcome.UNKNOWN : Outcome.ACCEPTED;
        } catch (SocketTimeoutException silent) {
            // The server is waiting for a request.
            return Outcome.ACCEPTED;
        }
    }

    /** A TLS alert or bad certificate is a rejection; a lost connection is not. */
    private static boolean isRejection(IOException failed) {
        Throwable cause = failed;
        for (int i = 0; i < CAUSES_MAX && cause != null; i++) {
            if (cause instanceof GeneralSecurityException
                    || (cause instanceof SSLException
                            && String.valueOf(cause.getMessage()).contains("alert"))) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    void cancel() {
        cancelled = true;
        Socket socket = open;
        if (socket != null) {
            closeQuietly(socket);
        }
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException ended) {
            // The probe is cancelled, so the failure does not matter.
            return;
        }
    }
}
