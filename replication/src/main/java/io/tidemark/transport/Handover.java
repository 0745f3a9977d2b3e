package io.tidemark.transport;

import io.netty.channel.Channel;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection in transit between two transports. Its channel is not registered with any event loop.
 *
 * @param first the first frame for the new handler
 * @param rest the bytes already read after that frame
 * @param acceptor creates the new handler
 */
record Handover(
        Channel channel,
        ReceiveAllocator receive,
        String peer,
        @Nullable TlsSession tls,
        Frame first,
        DirectBuffer rest,
        Function<Connection, ConnectionHandler> acceptor) {}
