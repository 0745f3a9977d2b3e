package io.tidemark.wire;

import io.tidemark.log.TopicPartition;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jetbrains.annotations.ApiStatus;

/**
 * What the description of an incremental group has in place of a member's subscription. The encoding starts with a
 * subscription, so that tools for classic groups can read it.
 */
@ApiStatus.Internal
public record MemberDetails(
        Set<String> names, String pattern, String rack, int epoch, boolean isClassic, List<TopicPartition> target) {

    public byte[] encode() {
        byte[] rest = new RecordFields.Output()
                .string(pattern)
                .string(rack)
                .int32(epoch)
                .flag(isClassic)
                .bytes(ConsumerProtocol.encodeAssignment(target))
                .toArray();
        byte[] start = ConsumerProtocol.encodeSubscription(names, 0);
        return ByteBuffer.allocate(start.length + rest.length)
                .put(start)
                .put(rest)
                .array();
    }

    /** Returns only the subscription at the start, because a strict client rejects further bytes. */
    public static byte[] withoutDetails(byte[] encoded) {
        return Arrays.copyOf(encoded, ConsumerProtocol.afterUserData(encoded).position());
    }

    public static MemberDetails decode(byte[] subscription) {
        ByteBuffer in = ConsumerProtocol.afterUserData(subscription);
        return new MemberDetails(
                ConsumerProtocol.decodeSubscription(subscription),
                RecordFields.string(in),
                RecordFields.string(in),
                in.getInt(),
                RecordFields.flag(in),
                ConsumerProtocol.decodeAssignment(RecordFields.bytes(in)));
    }
}
