package io.tidemark.transport.local;

import io.tidemark.log.LogSlice;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** One end of an in-process connection. Owned by one thread. */
public abstract class LocalConnection implements Connection {
    /** Far above the ids of the owner's sockets; the conductor uses the remaining bits for the lane. */
    private static final long FIRST_ID = 1L << 48;

    final LocalChannel channel;
    private final long id;

    LocalConnection(LocalChannel channel, long number) {
        this.channel = channel;
        this.id = FIRST_ID + number;
    }

    abstract LocalMessage newMessage();

    abstract void enqueue(LocalMessage message);

    @Override
    public final long id() {
        return id;
    }

    @Override
    public final String remoteAddress() {
        return channel.peer();
    }

    @Override
    public final void send(DirectBuffer header, int index, int length) {
        send(header, index, length, header, index, 0);
    }

    @Override
    public final void send(
            DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {
        if (isOpen()) {
            try {
                LocalMessage message = newMessage();
                message.fill(header, index, length, payload, payloadIndex, payloadLength);
                enqueue(message);
            } catch (OutOfMemoryError e) {
                closeFor(e);
            }
        }
    }

    @Override
    public final void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
        try {
            if (count != 1) {
                throw new IllegalArgumentException("a reply to a client carries one slice: count=" + count);
            }
            if (isOpen()) {
                LocalMessage message = newMessage();
                message.fill(header, index, length, header, index, 0);
                message.attach(payloads[0]);
                enqueue(message);
            }
        } catch (OutOfMemoryError e) {
            closeFor(e);
        } finally {
            for (int i = 0; i < count; i++) {
                payloads[i].close();
            }
        }
    }

    private void closeFor(OutOfMemoryError failure) {
        channel.failure = failure;
        close();
        channel.wakeClient();
    }

    @Override
    public final void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor) {
        throw new IllegalStateException("an in-process connection is opened on the lane that its Hello names");
    }

    @Override
    public boolean isInProcess() {
        return true;
    }

    @Override
    public final @Nullable String peerPrincipal() {
        return channel.principal();
    }
}
