package io.tidemark.transport;

import io.tidemark.log.LogSlice;
import java.util.function.Function;
import org.agrona.DirectBuffer;

/** A connection for which no socket could be created. It never opens, so it discards whatever is sent. */
record FailedConnection(long id, String remoteAddress) implements Connection {
    @Override
    public boolean isOpen() {
        return false;
    }

    @Override
    public boolean isWritable() {
        return false;
    }

    @Override
    public void send(DirectBuffer header, int index, int length) {}

    @Override
    public void send(
            DirectBuffer header, int index, int length, DirectBuffer payload, int payloadIndex, int payloadLength) {}

    @Override
    public void send(DirectBuffer header, int index, int length, LogSlice[] payloads, int count) {
        for (int i = 0; i < count; i++) {
            payloads[i].close();
        }
    }

    @Override
    public void flush() {}

    @Override
    public void setReading(boolean on) {}

    @Override
    public void handOver(Frame frame, Transport target, Function<Connection, ConnectionHandler> acceptor) {}

    @Override
    public void close() {}
}
