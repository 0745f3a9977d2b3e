package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;

import io.tidemark.broker.SampleRequests.Sample;
import io.tidemark.log.memory.Buffers;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.internal.TlsEngines;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.Transport;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Queue;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Sends sample requests, including the Hello, over a connection with given TLS settings. */
final class SampleConnection implements AutoCloseable, ConnectionHandler {
    private final Transport transport;
    private final Connection connection;
    private final Queue<DirectBuffer> replies = new ArrayDeque<>();
    private boolean closed;

    SampleConnection(Broker broker, SecurityConfig security) {
        URI address = URI.create("tcp://" + broker.address());
        transport = NettyTransport.factory(TlsEngines.ofClient(security)).open("samples");
        connection = transport.connect(address.getHost(), address.getPort(), DEADLINE.toNanos(), this);
        Cluster.await("a connection", () -> {
            transport.poll();
            return connection.isOpen();
        });
    }

    /** Returns the header of the next reply, or null if the broker closed the connection. */
    @Nullable
    DirectBuffer ask(Sample request) {
        send(request);
        return receive();
    }

    void send(Sample request) {
        connection.send(
                Buffers.wrap(request.header()),
                0,
                request.header().length,
                Buffers.wrap(request.payload()),
                0,
                request.payload().length);
        connection.flush();
    }

    @Nullable
    DirectBuffer receive() {
        Cluster.await("a reply", () -> {
            transport.poll();
            return closed || !replies.isEmpty();
        });
        return replies.poll();
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        byte[] header = new byte[frame.headerLength()];
        frame.buffer().getBytes(frame.headerIndex(), header);
        replies.add(Buffers.wrap(header));
    }

    @Override
    public void onOpen(Connection opened) {}

    @Override
    public void onReadComplete(Connection from) {}

    @Override
    public void onWritable(Connection to) {}

    @Override
    public void onClosed(Connection from, @Nullable Throwable cause) {
        closed = true;
    }

    @Override
    public void close() {
        transport.close();
    }
}
