package io.tidemark.coordination.zk;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.jspecify.annotations.Nullable;

/**
 * A real in-process ZooKeeper server on a free loopback port, for tests of any module. It can restart on the same port
 * and expire sessions on demand.
 */
public final class EmbeddedZooKeeper implements AutoCloseable {
    private static final int TICK_MS = 200;
    private static final int SESSION_MS_MIN = 2_000;
    private static final int SESSION_MS_MAX = 40_000;
    private static final int CONNECTIONS_MAX = 1_000;

    private final Path directory;
    private final int port = FreePorts.next();
    private @Nullable ZooKeeperServer server;
    private @Nullable ServerCnxnFactory acceptor;

    private EmbeddedZooKeeper(Path directory) {
        this.directory = directory;
    }

    /**
     * Starts a server.
     *
     * @param directory where it keeps its data; the caller deletes it
     * @return the server, to be closed by the caller
     */
    public static EmbeddedZooKeeper start(Path directory) {
        EmbeddedZooKeeper started = new EmbeddedZooKeeper(directory);
        started.start();
        return started;
    }

    /** Starts the server again after {@link #stop}, on the same port and with the same data. */
    public void start() {
        restartFrom(directory);
    }

    /** Starts the server after {@link #stop} on the same port, with the data of the given directory. */
    void restartFrom(Path data) {
        if (server != null) {
            throw new IllegalStateException("server is running: servers=" + servers());
        }
        // A process that another test is starting keeps a closed socket open for a moment.
        Await.until(() -> "the release of port " + port, () -> !isListening());
        try {
            ZooKeeperServer next = new ZooKeeperServer(data.toFile(), data.toFile(), TICK_MS);
            next.setMinSessionTimeout(SESSION_MS_MIN);
            next.setMaxSessionTimeout(SESSION_MS_MAX);
            ServerCnxnFactory listener = new NIOServerCnxnFactory();
            listener.configure(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CONNECTIONS_MAX);
            listener.startup(next);
            server = next;
            acceptor = listener;
        } catch (IOException failed) {
            throw new UncheckedIOException(
                    "ZooKeeper server does not start: directory=" + data + ", port=" + port, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while a ZooKeeper server started", interrupted);
        }
    }

    private boolean isListening() {
        try (Socket probe = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return probe.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }

    /** Stops the server and closes its connections. The data is kept. */
    public void stop() {
        ServerCnxnFactory listener = acceptor;
        ZooKeeperServer running = server;
        if (listener != null && running != null) {
            listener.shutdown();
            running.shutdown();
        }
        acceptor = null;
        server = null;
    }

    /**
     * Ends a session now, as if its time had run out: its ephemeral nodes vanish, its connection is cut.
     *
     * @param sessionId the number of the session
     */
    public void expireSession(long sessionId) {
        running().closeSession(sessionId);
    }

    /** Ends all sessions now, as {@link #expireSession} does. */
    public void expireAllSessions() {
        running().getSessionTracker().globalSessions().forEach(this::expireSession);
    }

    /** Throws if the server is stopped. */
    void requireRunning() {
        running();
    }

    private ZooKeeperServer running() {
        ZooKeeperServer running = server;
        if (running == null) {
            throw new IllegalStateException("server is stopped: port=" + port);
        }
        return running;
    }

    /** Returns the client port, which is stable across restarts. */
    public int port() {
        return port;
    }

    /** Returns the server's {@code host:port}. */
    public String servers() {
        return InetAddress.getLoopbackAddress().getHostAddress() + ":" + port;
    }

    /**
     * Returns the coordination URI for a chroot.
     *
     * @param chroot the node above all keys, such as {@code /test}; empty for the top
     * @return the address for {@code Coordinations.open}
     */
    public URI uri(String chroot) {
        return URI.create("zk://" + servers() + chroot);
    }

    @Override
    public void close() {
        stop();
    }
}
