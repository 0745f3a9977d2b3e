package io.tidemark.coordination.zk.embedded;

import java.io.BufferedOutputStream;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import org.apache.jute.BinaryInputArchive;
import org.apache.jute.BinaryOutputArchive;
import org.apache.zookeeper.server.quorum.Learner;
import org.apache.zookeeper.server.quorum.LearnerHandler;

/**
 * Gives the connections between members a normal end. ZooKeeper has none: it reads and writes until an exception,
 * and logs that as an error, also when a member merely stops.
 *
 * <p>ZooKeeper still logs timeouts, TLS failures and malformed packets. {@link StateWriter} warns of a missing member.
 */
final class QuorumStreams {
    private QuorumStreams() {}

    /** Call on the handler's thread, before it has written anything. */
    static void install(LearnerHandler handler) {
        var input = new Input((InputStream) Internals.get(LearnerHandler.class, "bufferedInput", handler));
        Internals.set(LearnerHandler.class, "ia", handler, BinaryInputArchive.getArchive(input));
        wrapOutput(LearnerHandler.class, "oa", handler, handler.getSocket());
        Thread.UncaughtExceptionHandler ofZooKeeper = handler.getUncaughtExceptionHandler();
        handler.setUncaughtExceptionHandler((thread, thrown) -> {
            if (!(thrown instanceof Closed)) {
                ofZooKeeper.uncaughtException(thread, thrown);
            }
        });
    }

    /** Call on the peer's thread, before the follower starts its processors. A failed read is no error there. */
    static void install(Learner follower) {
        wrapOutput(Learner.class, "leaderOs", follower, follower.getSocket());
    }

    private static void wrapOutput(Class<?> type, String archive, Object owner, Socket socket) {
        var connection = (OutputStream) Internals.get(type, "bufferedOutput", owner);
        var output = new BufferedOutputStream(new Output(connection, socket));
        Internals.set(type, "bufferedOutput", owner, output);
        Internals.set(type, archive, owner, BinaryOutputArchive.getArchive(output));
    }

    /**
     * What ZooKeeper uses of an open election connection. When two members connect to each other at once, it closes
     * one connection, possibly under its first write. It repeats the last vote on the next one.
     */
    static final class ElectionSocket extends Socket {
        private final Socket socket;

        ElectionSocket(Socket socket) {
            this.socket = socket;
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new BufferedOutputStream(new Output(socket.getOutputStream(), socket));
        }

        @Override
        public InputStream getInputStream() throws IOException {
            return socket.getInputStream();
        }

        @Override
        public synchronized void setSoTimeout(int timeoutMs) throws SocketException {
            socket.setSoTimeout(timeoutMs);
        }

        @Override
        public synchronized void close() throws IOException {
            socket.close();
        }
    }

    /** Ends the handler's thread. An Error skips its catch clauses, and its finally clause removes the follower. */
    @SuppressWarnings("serial")
    private static final class Closed extends Error {}

    /** Throws {@link Closed} when either side has closed the connection. */
    private static final class Input extends FilterInputStream {
        Input(InputStream connection) {
            super(connection);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            var unused = read(one, 0, 1);
            return Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try {
                int count = in.read(bytes, offset, length);
                if (count < 0) {
                    throw new Closed();
                }
                return count;
            } catch (SocketException closed) {
                throw new Closed();
            }
        }
    }

    /** Closes the socket when a write finds the connection closed. Nothing more is sent, and the reader ends. */
    private static final class Output extends FilterOutputStream {
        private final Socket socket;

        Output(OutputStream connection, Socket socket) {
            super(connection);
            this.socket = socket;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                out.write(bytes, offset, length);
            } catch (SocketException closed) {
                PeerPorts.closeQuietly(socket);
            }
        }

        @Override
        public void flush() throws IOException {
            try {
                out.flush();
            } catch (SocketException closed) {
                PeerPorts.closeQuietly(socket);
            }
        }
    }
}
