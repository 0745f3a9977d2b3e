package io.tidemark.coordination;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A loopback TCP proxy that can close connections, or delay or drop their traffic while they stay open. */
public final class TcpProxy implements AutoCloseable {
    private static final int CHUNK_BYTES = 64 * 1024;

    private final int targetPort;
    private final ServerSocket acceptor;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Gate requests = new Gate();
    private final Gate replies = new Gate();
    private final AtomicLong lostRequestBytes = new AtomicLong();
    private final AtomicReference<@Nullable Trigger> trigger = new AtomicReference<>();
    private volatile boolean refusing;
    private volatile boolean losingRequests;
    private volatile boolean closed;

    private TcpProxy(int targetPort, ServerSocket acceptor) {
        this.targetPort = targetPort;
        this.acceptor = acceptor;
    }

    /** Begins to forward from a free port of the loopback address to the given one. */
    public static TcpProxy to(int targetPort) {
        try {
            TcpProxy proxy = new TcpProxy(targetPort, new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
            proxy.run("accept", proxy::accept);
            return proxy;
        } catch (IOException failed) {
            throw new UncheckedIOException("no free port for a proxy", failed);
        }
    }

    /** The port for the client. */
    public int port() {
        return acceptor.getLocalPort();
    }

    /** Closes all current and new connections until {@link #heal}. */
    public void cut() {
        refusing = true;
        closeAll();
    }

    /** Lets no byte through in either direction, while the connections look alive, until {@link #heal}. */
    public void partition() {
        requests.hold();
        replies.hold();
    }

    /** Lets requests through and holds back the replies, until {@link #heal} or {@link #cut}. */
    public void holdReplies() {
        replies.hold();
    }

    /** Takes requests and never passes them on, until {@link #heal}. */
    public void loseRequests() {
        losingRequests = true;
    }

    /**
     * Begins a fault, such as {@link #loseRequests}, when the next request that contains an ASCII text arrives. The
     * fault then applies to that request, and not to the client's background traffic before it.
     */
    public void onRequest(String text, Runnable fault) {
        trigger.set(new Trigger(text, fault));
    }

    /** Returns whether the request of {@link #onRequest} has yet to arrive. */
    public boolean awaitsRequest() {
        return trigger.get() != null;
    }

    /** How many bytes of requests were lost so far. */
    public long lostRequestBytes() {
        return lostRequestBytes.get();
    }

    /** Clears all faults. Delayed traffic is delivered on connections that are still open. */
    public void heal() {
        refusing = false;
        losingRequests = false;
        requests.open();
        replies.open();
    }

    @Override
    public void close() {
        closed = true;
        try {
            acceptor.close();
        } catch (IOException failed) {
            throw new UncheckedIOException("proxy does not close: port=" + port(), failed);
        } finally {
            closeAll();
            heal();
        }
    }

    private void accept() throws IOException {
        while (!closed) {
            Socket client = acceptor.accept();
            if (refusing) {
                client.close();
            } else {
                sockets.add(client);
                run("connect", () -> connect(client));
            }
        }
    }

    private void connect(Socket client) throws IOException {
        Socket server;
        try {
            server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
        } catch (IOException unreachable) {
            client.close();
            throw unreachable;
        }
        sockets.add(server);
        // Nagle's algorithm would delay each small message.
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        run("requests", () -> pump(client, server, requests));
        run("replies", () -> pump(server, client, replies));
    }

    private void pump(Socket from, Socket to, Gate gate) throws IOException {
        try (from;
                to) {
            byte[] chunk = new byte[CHUNK_BYTES];
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
                Trigger next = trigger.get();
                if (gate == requests
                        && next != null
                        && new String(chunk, 0, count, StandardCharsets.ISO_8859_1).contains(next.text())) {
                    next.fault().run();
                    trigger.set(null);
                }
                gate.pass();
                if (losingRequests && gate == requests) {
                    lostRequestBytes.addAndGet(count);
                } else {
                    out.write(chunk, 0, count);
                }
            }
        } finally {
            sockets.remove(from);
            sockets.remove(to);
        }
    }

    private void closeAll() {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException failed) {
                throw new UncheckedIOException("connection does not close: " + socket, failed);
            }
        }
    }

    /** Runs a task that ends with the first failure of its connection, which is what such tasks are for. */
    private void run(String name, Task task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException ended) {
                        Thread.currentThread().setName("proxy-ended");
                    }
                },
                "proxy-" + name);
        thread.setDaemon(true);
        thread.start();
    }

    private record Trigger(String text, Runnable fault) {}

    /** Something that waits for the network. */
    private interface Task {
        void run() throws IOException;
    }

    /** Lets through or holds back. */
    private static final class Gate {
        private boolean held;

        synchronized void hold() {
            held = true;
        }

        synchronized void open() {
            held = false;
            notifyAll();
        }

        synchronized void pass() throws IOException {
            while (held) {
                try {
                    wait();
                } catch (InterruptedException interrupted) {
                    throw new IOException("proxy was interrupted", interrupted);
                }
            }
        }
    }
}
