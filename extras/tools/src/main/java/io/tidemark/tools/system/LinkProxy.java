package io.tidemark.tools.system;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy on loopback that can block each direction of a connection. As on a link that drops packets, a blocked
 * direction delays data and the end of the stream, and reports no error. Thread-safe.
 */
public final class LinkProxy implements AutoCloseable {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();
    private static final long BLOCKED_POLL_NS = 20_000_000;

    private final InetAddress address;
    private final int port;
    private final int targetPort;
    private final int prefixBytes;
    private final Function<byte[], Link> links;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private @Nullable ServerSocket listener;
    private @Nullable Thread acceptor;
    private volatile boolean isClosed;

    /** Tells whether each direction of a connection is open now. */
    public record Link(BooleanSupplier toTarget, BooleanSupplier toClient) {}

    /** Creates a proxy that is not listening yet. The first {@code prefixBytes} of a connection select its link. */
    public LinkProxy(int port, int targetPort, int prefixBytes, Function<byte[], Link> links) {
        this(HOST, port, targetPort, prefixBytes, links);
    }

    /** Creates a proxy that listens on another loopback address. */
    public LinkProxy(InetAddress address, int port, int targetPort, int prefixBytes, Function<byte[], Link> links) {
        this.address = address;
        this.port = port;
        this.targetPort = targetPort;
        this.prefixBytes = prefixBytes;
        this.links = links;
    }

    public int port() {
        return port;
    }

    /** Starts accepting connections, unless the proxy is closed. */
    public synchronized void listen() {
        if (isClosed || listener != null) {
            return;
        }
        try {
            ServerSocket server = new ServerSocket();
            listener = server;
            server.setReuseAddress(true);
            server.bind(new InetSocketAddress(address, port));
            acceptor = start(() -> accept(server));
        } catch (IOException e) {
            refuse();
            throw new CommandFailure("cannot start a proxy: port=" + port + ", cause=" + e.getMessage(), e);
        }
    }

    /** Refuses new connections until {@link #listen}. Established ones continue. */
    public synchronized void refuse() {
        if (listener != null) {
            closeSocket(listener);
            listener = null;
        }
        // The port stays bound until the blocked accept call returns.
        while (acceptor != null && acceptor.isAlive()) {
            Machine.park(1_000_000);
        }
    }

    private void accept(ServerSocket server) {
        while (!server.isClosed()) {
            try {
                Socket client = server.accept();
                clients.add(client);
                start(() -> serve(client));
            } catch (IOException closedOrOutOfDescriptors) {
                Machine.park(1_000_000);
            }
        }
    }

    private void serve(Socket client) {
        try (client;
                Socket target = new Socket()) {
            byte[] prefix = client.getInputStream().readNBytes(prefixBytes);
            if (prefix.length < prefixBytes) {
                return;
            }
            Link link = links.apply(prefix);
            awaitOpen(link.toTarget());
            client.setTcpNoDelay(true);
            target.setTcpNoDelay(true);
            target.connect(new InetSocketAddress(HOST, targetPort));
            target.getOutputStream().write(prefix);
            start(() -> copy(target, client, link.toClient()));
            copy(client, target, link.toTarget());
        } catch (IOException ignored) {
            // The client sees a closed connection.
        } finally {
            clients.remove(client);
        }
    }

    private void copy(Socket from, Socket to, BooleanSupplier isOpen) {
        byte[] buffer = new byte[1 << 16];
        try {
            InputStream in = from.getInputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                awaitOpen(isOpen);
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException ignored) {
            // A reset is forwarded as the end of the stream.
        }
        awaitOpen(isOpen);
        closeSocket(to);
    }

    private void awaitOpen(BooleanSupplier isOpen) {
        while (!isClosed && !isOpen.getAsBoolean()) {
            Machine.park(BLOCKED_POLL_NS);
        }
    }

    private Thread start(Runnable task) {
        Thread thread = new Thread(task, "proxy-" + port);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private static void closeSocket(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        refuse();
        clients.forEach(LinkProxy::closeSocket);
    }
}
