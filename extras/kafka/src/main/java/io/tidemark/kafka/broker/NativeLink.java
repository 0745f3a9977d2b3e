package io.tidemark.kafka.broker;

import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.function.Consumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/** The client side of a native connection to one lane: sends the Hello, and matches replies to requests. */
public abstract class NativeLink implements ConnectionHandler {
    private static final int CORRELATION_ID_INDEX = 8;

    private final int lane;
    private final String clusterId;
    private final Long2ObjectHashMap<Consumer<Frame>> waiting = new Long2ObjectHashMap<>();
    private long nextCorrelationId = 1;

    public NativeLink(int lane, String clusterId) {
        this.lane = lane;
        this.clusterId = clusterId;
    }

    /** Gives the encoded request its correlation id. If no reply is expected, a reply closes the link. */
    public final void register(MessageWriter request, @Nullable Consumer<Frame> onReply) {
        long id = nextCorrelationId++;
        request.buffer().putLong(CORRELATION_ID_INDEX, id, FrameDescriptor.BYTE_ORDER);
        if (onReply != null) {
            waiting.put(id, onReply);
        }
    }

    public final int callbacks() {
        return waiting.size();
    }

    @Override
    public void onOpen(Connection connection) {
        MessageWriter writer = new MessageWriter();
        writer.hello()
                .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                .role((short) Role.CLIENT.code())
                .lane(lane)
                .brokerId(-1)
                .incarnation(-1)
                .controllerEpoch(-1)
                .clusterId(clusterId);
        connection.send(writer.buffer(), 0, writer.length());
    }

    @Override
    public void onFrame(Connection connection, Frame frame) {
        if (frame.templateId() == HelloReplyDecoder.TEMPLATE_ID) {
            // A broker that rejects the Hello closes the connection.
            return;
        }
        Consumer<Frame> onReply = frame.headerLength() < CORRELATION_ID_INDEX + Long.BYTES
                ? null
                : waiting.remove(
                        frame.buffer().getLong(frame.headerIndex() + CORRELATION_ID_INDEX, FrameDescriptor.BYTE_ORDER));
        if (onReply == null) {
            connection.close();
        } else {
            onReply.accept(frame);
        }
    }

    @Override
    public void onReadComplete(Connection connection) {}

    @Override
    public void onWritable(Connection connection) {}

    @Override
    public void onClosed(Connection connection, @Nullable Throwable cause) {}
}
