package io.tidemark.wire;

import static io.tidemark.wire.FrameDescriptor.BYTE_ORDER;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.MessageHeaderDecoder;
import io.tidemark.wire.sbe.WitnessReplyDecoder;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jetbrains.annotations.ApiStatus;

/** Adapts the top-level error code of an encoded reply to an older peer. */
@ApiStatus.Internal
public final class ReplyCodes {
    private ReplyCodes() {}

    /** Returns the buffer if the peer knows the code, or else a changed copy with the reply at the same index. */
    public static DirectBuffer forPeer(int peerVersion, DirectBuffer reply, int index, int length) {
        if (peerVersion >= Schema.VERSION) {
            return reply;
        }
        int templateId = FrameDescriptor.templateId(reply, index);
        if (templateId == WitnessReplyDecoder.TEMPLATE_ID) {
            return reply;
        }
        int correlationIdLength = templateId == HelloReplyDecoder.TEMPLATE_ID ? 0 : Long.BYTES;
        int codeIndex = index + MessageHeaderDecoder.ENCODED_LENGTH + correlationIdLength;
        short code = reply.getShort(codeIndex, BYTE_ORDER);
        short known = ErrorCode.of(code).forPeer(peerVersion).code();
        if (known == code) {
            return reply;
        }
        MutableDirectBuffer copy = Buffers.wrap(new byte[index + length]);
        copy.putBytes(index, reply, index, length);
        copy.putShort(codeIndex, known, BYTE_ORDER);
        return copy;
    }
}
