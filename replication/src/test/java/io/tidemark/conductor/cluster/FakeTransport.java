package io.tidemark.conductor.cluster;

import io.tidemark.log.LogSlice;
import io.tidemark.log.memory.Buffers;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.FrameDescriptor;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** An in-memory transport whose peers are driven by the test. */
public final class FakeTransport implements Transport {
    private final List<FakeConnection> connections = new ArrayList<>();

    /** All connections that were ever begun, in order. */
    public List<FakeConnection> connections() {
        return connections;
    }

    public FakeConnection last() {
        return connections.get(connections.size() - 1);
    }

    @Override
    public int poll() {
        return 0;
    }

    @Override
    public void park(long timeoutNs) {
        throw new UnsupportedOperationException("tests never park");
    }

    @Override
    public void wakeUp() {
        // Tests never park.
    }

    @Override
    public InetSocketAddress listen(String host, int port, Function<Connection, ConnectionHandler> acceptor) {
        throw new UnsupportedOperationException("the conductor does not listen");
    }

    @Override
    public Connection connect(String host, int port, long timeoutNs, ConnectionHandler handler) {
        FakeConnection connection = new FakeConnection(connections.size() + 1, host + ":" + port, handler);
        connections.add(connection);
        return connection;
    }

    @Override
    public void close() {
        connections.forEach(FakeConnection::close);
    }

    /** One connection; the test plays the peer. */
    public static final class FakeConnection implements Connection {
        private final long id;
        private final String address;
        private final ConnectionHandler handler;
        private final List<byte[]> sent = new ArrayList<>();
        private boolean isOpen;
        private boolean isClosed;

        private FakeConnection(long id, String address, ConnectionHandler handler) {
            this.id = id;
            this.address = address;
            this.handler = handler;
        }

        /** The peer accepts. */
        public void open() {
            isOpen = true;
            handler.onOpen(this);
        }

        /** The peer sends a message. */
        public void receive(byte[] message) {
            handler.onFrame(this, new Frame().wrap(Buffers.wrap(message), 0, message.length, 0));
            handler.onReadComplete(this);
        }

        /** The peer or the network ends the connection, or refuses it. */
        public void end(@Nullable Throwable cause) {
            if (!isClosed) {
                isOpen = false;
                isClosed = true;
                handler.onClosed(this, cause);
            }
        }

        /** The frames sent to the peer, in order. */
        public List<byte[]> sent() {
            return sent;
        }

        int templateIdOf(int index) {
            return FrameDescriptor.templateId(Buffers.wrap(sent.get(index)), 0);
        }

        public boolean isClosed() {
            return isClosed;
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public String remoteAddress() {
            return address;
        }

        @Override
        public boolean isOpen() {
            return isOpen;
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void send(DirectBuffer header, int index, int length) {
            byte[] copy = new byte[length];
            header.getBytes(index, copy);
            sent.add(copy);
        }

        @Override
        public void send(
                DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {
            throw new UnsupportedOperationException("the conductor sends no payload");
        }

        @Override
        public void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
            throw new UnsupportedOperationException("the conductor sends no payload");
        }

        @Override
        public void flush() {
            // Sends are not buffered.
        }

        @Override
        public void setReading(boolean on) {
            throw new UnsupportedOperationException("the conductor always reads");
        }

        @Override
        public void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> next) {
            throw new UnsupportedOperationException("the conductor accepts no connection");
        }

        @Override
        public void close() {
            end(null);
        }
    }
}
