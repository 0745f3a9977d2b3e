package io.tidemark.coordination.postgres.internal;

import io.tidemark.coordination.internal.HandshakeSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Properties;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;

/**
 * Creates the sockets of the JDBC driver. The driver accepts only the name of a factory class, and calls it on the
 * connecting thread, so the factory gets its settings from that thread.
 */
public final class DriverSockets extends SSLSocketFactory {
    private static final ThreadLocal<Settings> SETTINGS = new ThreadLocal<>();

    private final Settings settings = Objects.requireNonNull(SETTINGS.get(), "no connection is being opened");

    /**
     * The settings of one connection.
     *
     * @param onCreated receives the socket before it connects. Closing it ends any wait of the driver
     * @param tls verifies the server; null if the driver does not use this class for TLS
     */
    public record Settings(
            Consumer<Socket> onCreated, @Nullable SSLContext tls) {
        /** Opens a connection whose properties name {@link DriverSockets}. */
        public Connection connect(String url, Properties properties) throws SQLException {
            SETTINGS.set(this);
            try {
                return Objects.requireNonNull(new Driver().connect(url, properties));
            } finally {
                SETTINGS.remove();
            }
        }
    }

    /** For the driver. */
    public DriverSockets() {}

    @Override
    public Socket createSocket() {
        Socket socket = new HandshakeSocket(() -> SETTINGS.get() != null);
        settings.onCreated().accept(socket);
        return socket;
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
        SSLSocket socket = (SSLSocket) tls().createSocket(plain, host, port, autoClose);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        throw connectsItself();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
        throw connectsItself();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        throw connectsItself();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
        throw connectsItself();
    }

    private static IOException connectsItself() {
        return new IOException("the driver is expected to connect its sockets itself");
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return tls().getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return tls().getSupportedCipherSuites();
    }

    private SSLSocketFactory tls() {
        return Objects.requireNonNull(settings.tls(), "TLS is not configured").getSocketFactory();
    }
}
