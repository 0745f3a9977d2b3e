package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ItemSteps;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.KafkaOperations;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.kafka.message.TopicIds;
import io.tidemark.log.TopicPartition;
import io.tidemark.security.ResourceType;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MemberDetails;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

/** Serves ConsumerGroupDescribe. For a classic group, clients continue with DescribeGroups. */
public final class ConsumerDescribeHandler implements ApiHandler<ConsumerGroupDescribeRequestData> {
    /** The reply has an object for each partition number and name. */
    private static final int DECODED_BYTES_FACTOR = 5;

    private static final byte CLASSIC_MEMBER = 0;
    private static final byte CONSUMER_MEMBER = 1;

    private final BrokerView broker;
    private final GroupRouter router;

    public ConsumerDescribeHandler(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
    }

    @Override
    public void handle(ConsumerGroupDescribeRequestData request, KafkaCall call) {
        ItemSteps.<String, DescribedGroup>run(
                new LinkedHashSet<>(request.groupIds()),
                (group, done) -> router.send(call, new GroupRequest.Describe(group), reply -> {
                    DescribedGroup described = described(reply, call).setGroupId(group);
                    if (request.includeAuthorizedOperations() && described.errorCode() == Errors.NONE.code()) {
                        described.setAuthorizedOperations(
                                KafkaOperations.authorized(call.session(), ResourceType.GROUP, group));
                    }
                    done.accept(described);
                }),
                groups -> call.reply(new ConsumerGroupDescribeResponseData().setGroups(groups)));
    }

    private DescribedGroup described(GroupReply reply, KafkaCall call) {
        if (reply.code() != ErrorCode.NONE) {
            return failed(KafkaErrors.ofGroup(reply.code()), reply.message());
        }
        GroupReply.Summary group = reply.group();
        if (!group.usesConsumerProtocol()) {
            return failed(Errors.GROUP_ID_NOT_FOUND, "the group uses the classic protocol: group=" + group.group());
        }
        call.retain(DECODED_BYTES_FACTOR * reply.withOffsets(List.of()).estimatedBytes());
        List<Member> members = reply.members().stream().map(this::member).toList();
        boolean isVisible = members.stream()
                .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
                .flatMap(assignment -> assignment.topicPartitions().stream())
                .allMatch(topic -> call.session().maySee(ResourceType.TOPIC, topic.topicName()));
        if (!isVisible) {
            return failed(
                    Errors.TOPIC_AUTHORIZATION_FAILED,
                    "the group reads a topic that the client may not describe: group=" + group.group());
        }
        return new DescribedGroup()
                .setGroupState(GroupAdminHandler.stateOf(group))
                .setGroupEpoch(group.generation())
                .setAssignmentEpoch(group.generation())
                .setAssignorName(group.protocol())
                .setMembers(members);
    }

    private Member member(GroupReply.Member member) {
        MemberDetails details = MemberDetails.decode(member.subscription());
        return new Member()
                .setMemberId(member.memberId())
                .setInstanceId(GroupRouter.instanceId(member))
                .setClientId(member.clientId())
                .setRackId(details.rack().isEmpty() ? null : details.rack())
                .setMemberEpoch(details.epoch())
                .setMemberType(details.isClassic() ? CLASSIC_MEMBER : CONSUMER_MEMBER)
                .setSubscribedTopicNames(List.copyOf(details.names()))
                .setSubscribedTopicRegex(details.pattern())
                .setAssignment(assignment(ConsumerProtocol.decodeAssignment(member.assignment())))
                .setTargetAssignment(assignment(details.target()));
    }

    private Assignment assignment(List<TopicPartition> partitions) {
        List<TopicPartitions> topics = new ArrayList<>();
        ConsumerProtocol.byTopic(partitions)
                .forEach((name, numbers) -> broker.image()
                        .topic(name)
                        .ifPresent(topic -> topics.add(new TopicPartitions()
                                .setTopicId(TopicIds.toKafka(topic.topicId()))
                                .setTopicName(name)
                                .setPartitions(numbers))));
        return new Assignment().setTopicPartitions(topics);
    }

    private static DescribedGroup failed(Errors error, String message) {
        return new DescribedGroup().setErrorCode(error.code()).setErrorMessage(message);
    }
}
