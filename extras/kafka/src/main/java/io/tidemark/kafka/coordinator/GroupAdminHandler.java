package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.call.ItemSteps;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.KafkaOperations;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.security.ResourceType;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MemberDetails;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;

/** Serves ListGroups, DescribeGroups and DeleteGroups. */
public final class GroupAdminHandler {

    private static final int LISTED_BYTES_FACTOR = 3;

    private final GroupRouter router;

    public GroupAdminHandler(GroupRouter router) {
        this.router = router;
    }

    /** Lists the groups that this broker coordinates. Clients ask every broker. */
    public void list(ListGroupsRequestData request, KafkaCall call) {
        ItemSteps.<Integer, GroupReply>run(
                router.ledPartitions(),
                (partition, done) -> router.send(call, new GroupRequest.ListGroups(partition), reply -> {
                    // The decoded reply has five strings for each group.
                    call.retain(LISTED_BYTES_FACTOR * reply.estimatedBytes());
                    done.accept(reply);
                }),
                replies -> call.reply(listed(replies, filter(request.statesFilter()), filter(request.typesFilter()))));
    }

    private static Predicate<String> filter(List<String> names) {
        Set<String> wanted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        wanted.addAll(names);
        return name -> wanted.isEmpty() || wanted.contains(name);
    }

    private static ListGroupsResponseData listed(
            List<GroupReply> replies, Predicate<String> states, Predicate<String> types) {
        if (replies.stream().anyMatch(reply -> reply.code() != ErrorCode.NONE)) {
            // Clients would not retry NOT_COORDINATOR here.
            return new ListGroupsResponseData().setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
        }
        return new ListGroupsResponseData()
                .setGroups(replies.stream()
                        .flatMap(reply -> reply.groups().stream())
                        .map(group -> new ListedGroup()
                                .setGroupId(group.group())
                                .setProtocolType(group.protocolType())
                                .setGroupState(stateOf(group))
                                .setGroupType(group.usesConsumerProtocol() ? "consumer" : "classic"))
                        .filter(group -> states.test(group.groupState()) && types.test(group.groupType()))
                        .toList());
    }

    static String stateOf(GroupReply.Summary group) {
        return group.usesConsumerProtocol() && group.state().equals(GroupReply.Summary.COMPLETING)
                ? "Reconciling"
                : group.state();
    }

    public void describe(DescribeGroupsRequestData request, KafkaCall call) {
        ItemSteps.<String, DescribedGroup>run(
                new LinkedHashSet<>(request.groups()),
                (group, done) -> router.send(call, new GroupRequest.Describe(group), reply -> {
                    call.retain(reply.withOffsets(List.of()).estimatedBytes());
                    DescribedGroup described = described(reply).setGroupId(group);
                    if (request.includeAuthorizedOperations() && described.errorCode() == Errors.NONE.code()) {
                        described.setAuthorizedOperations(
                                KafkaOperations.authorized(call.session(), ResourceType.GROUP, group));
                    }
                    done.accept(described);
                }),
                groups -> call.reply(new DescribeGroupsResponseData().setGroups(groups)));
    }

    private static DescribedGroup described(GroupReply reply) {
        if (reply.code() == ErrorCode.GROUP_ID_NOT_FOUND) {
            return new DescribedGroup().setGroupState("Dead");
        }
        if (reply.code() != ErrorCode.NONE) {
            return new DescribedGroup()
                    .setErrorCode(KafkaErrors.ofGroup(reply.code()).code());
        }
        GroupReply.Summary group = reply.group();
        DescribedGroup described = new DescribedGroup()
                .setGroupState(group.state())
                .setProtocolType(group.protocolType())
                .setProtocolData(group.protocol());
        for (GroupReply.Member member : reply.members()) {
            described
                    .members()
                    .add(new DescribedGroupMember()
                            .setMemberId(member.memberId())
                            .setGroupInstanceId(GroupRouter.instanceId(member))
                            .setClientId(member.clientId())
                            .setMemberMetadata(
                                    reply.hasMemberDetails()
                                            ? MemberDetails.withoutDetails(member.subscription())
                                            : member.subscription())
                            .setMemberAssignment(member.assignment()));
        }
        return described;
    }

    public void delete(DeleteGroupsRequestData request, KafkaCall call) {
        ItemSteps.<String, DeletableGroupResult>run(
                new LinkedHashSet<>(request.groupsNames()),
                (group, done) -> router.send(
                        call,
                        new GroupRequest.Delete(group),
                        reply -> done.accept(new DeletableGroupResult()
                                .setGroupId(group)
                                .setErrorCode(KafkaErrors.ofGroup(reply.code()).code()))),
                results -> {
                    DeleteGroupsResponseData response = new DeleteGroupsResponseData();
                    response.results().addAll(results);
                    call.reply(response);
                });
    }
}
