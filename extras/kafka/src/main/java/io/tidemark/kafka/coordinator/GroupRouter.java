package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.broker.GroupsPartitions;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Sends group requests to this broker's coordinators with the client's rights. */
public final class GroupRouter {
    private final BrokerView broker;

    public GroupRouter(BrokerView broker) {
        this.broker = broker;
    }

    static GroupRequest.Membership membership(String memberId, @Nullable String instanceId, int generation) {
        return new GroupRequest.Membership(memberId, Objects.requireNonNullElse(instanceId, ""), generation);
    }

    /** Kafka has no limit for the client id, which is only displayed. */
    static String clientId(KafkaCall call) {
        return call.clientId().substring(0, Math.min(call.clientId().length(), GroupRequest.NAME_LENGTH_MAX));
    }

    static @Nullable String instanceId(GroupReply.Member member) {
        return member.instanceId().isEmpty() ? null : member.instanceId();
    }

    void send(KafkaCall call, GroupRequest request, Consumer<GroupReply> onReply) {
        if (!encode(request)) {
            onReply.accept(GroupReply.of(ErrorCode.GROUP_MAX_SIZE_REACHED, "the request is too large"));
            return;
        }
        int lane = GroupsPartitions.topic(broker.image())
                .map(topic -> broker.laneOf(topic.topicId(), request.groupsPartition()))
                .orElse(0);
        call.session().send(lane, broker.writer(), frame -> onReply.accept(decode(frame)));
    }

    GroupReply decode(Frame frame) {
        return GroupCodec.decode(broker.reader().groupReply(frame.buffer(), frame.headerIndex(), frame.headerLength()));
    }

    /** Returns false if the request does not fit in a native message. */
    private boolean encode(GroupRequest request) {
        try {
            GroupCodec.encode(broker.writer(), 0, request);
        } catch (IllegalArgumentException tooLong) {
            return false;
        }
        return FrameDescriptor.frameLength(broker.writer().length(), 0) <= FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT;
    }

    /** Returns the partitions of the groups topic that this broker leads. */
    List<Integer> ledPartitions() {
        ClusterImage image = broker.image();
        return IntStream.range(0, GroupsTopic.PARTITIONS)
                .filter(partition -> GroupsPartitions.leader(image, partition)
                        == broker.config().brokerId())
                .boxed()
                .toList();
    }
}
