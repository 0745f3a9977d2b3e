package io.tidemark.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Arrays;

/**
 * Tells TLS from plaintext by the first three bytes of an accepted connection, then leaves the pipeline. Read as a
 * frame length, the start of a TLS handshake exceeds 64 KiB, which no first frame may.
 */
final class TlsDetector extends ChannelInboundHandlerAdapter {
    private final NettyConnection connection;
    private final byte[] first = new byte[3];
    private int count;

    TlsDetector(NettyConnection connection) {
        this.connection = connection;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        final ByteBuf bytes = (ByteBuf) message;
        try {
            final int earlier = count;
            count = Math.min(first.length, earlier + bytes.readableBytes());
            bytes.getBytes(bytes.readerIndex(), first, earlier, count - earlier);
            if (count == first.length) {
                context.pipeline().remove(this);
                final boolean isTls =
                        first[0] == TlsRecords.HANDSHAKE && first[1] == TlsRecords.MAJOR_VERSION && first[2] != 0;
                connection.onProtocolDetected(isTls, Arrays.copyOf(first, earlier));
                context.pipeline().fireChannelRead(bytes.retain());
            }
        } finally {
            bytes.release();
        }
    }
}
