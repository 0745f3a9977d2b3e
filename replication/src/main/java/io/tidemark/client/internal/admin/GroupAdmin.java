package io.tidemark.client.internal.admin;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumerGroupDescription;
import io.tidemark.client.MemberDescription;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.EpochSearch;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.agent.MetadataCall;
import io.tidemark.client.internal.agent.MetadataReplyReader;
import io.tidemark.client.internal.agent.MetadataSnapshot;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** One admin call for consumer groups. Its requests share a deadline. */
final class GroupAdmin {
    private static final int GROUP_ID_LENGTH_MAX = 255;

    private final ClientAgent.Context context;
    private final long deadlineNs;
    private final CoordinatorRoute route;

    GroupAdmin(ClientAgent.Context context, long deadlineNs) {
        this.context = context;
        this.deadlineNs = deadlineNs;
        this.route = new CoordinatorRoute(context);
    }

    /** Any group request would create the groups topic. It is listed as a failure if the client may not see it. */
    static boolean mayHaveGroups(MetadataReplyReader all) {
        return !all.failures().isEmpty() || all.topics().stream().anyMatch(topic -> GroupsTopic.hasId(topic.topicId()));
    }

    List<String> list() {
        if (!mayHaveGroups(metadata())) {
            return List.of();
        }
        return IntStream.range(0, GroupsTopic.PARTITIONS)
                .mapToObj(partition -> read(new GroupRequest.ListGroups(partition)))
                .flatMap(reply -> reply.groups().stream())
                .map(GroupReply.Summary::group)
                .sorted()
                .toList();
    }

    GroupDetails describe(String group) {
        final GroupReply reply = read(new GroupRequest.Describe(checkId(group)));
        final GroupReply.Summary summary = reply.group();
        final List<MemberDescription> members = reply.members().stream()
                .map(member -> new MemberDescription(
                        member.memberId(),
                        member.instanceId().isEmpty() ? null : member.instanceId(),
                        assignment(summary, member)))
                .toList();
        final int coordinator = reply.coordinator().brokerId();
        return GroupDetails.of(
                new ConsumerGroupDescription(
                        group, summary.state(), summary.generation(), coordinator, members, currentOffsets(reply)),
                reply);
    }

    private static List<TopicPartition> assignment(GroupReply.Summary group, GroupReply.Member member) {
        try {
            return group.protocolType().equals(ConsumerProtocol.TYPE)
                    ? List.copyOf(ConsumerProtocol.decodeAssignment(member.assignment()))
                    : List.of();
        } catch (IllegalArgumentException malformed) {
            // The member cannot decode it either, so it reads no partition.
            return List.of();
        }
    }

    Map<TopicPartition, OffsetAndMetadata> offsets(String group) {
        return currentOffsets(read(new GroupRequest.FetchOffsets(checkId(group))));
    }

    /** Uses fresh metadata, because the cache can include deleted topics. */
    private Map<TopicPartition, OffsetAndMetadata> currentOffsets(GroupReply reply) {
        final MetadataReplyReader metadata = metadata();
        return Collections.unmodifiableMap(GroupRequests.currentOffsets(
                reply, MetadataSnapshot.EMPTY.with(metadata.cluster(), metadata.topics())));
    }

    private MetadataReplyReader metadata() {
        return context.agent().ask(new MetadataCall(Set.of(), 0, deadlineNs));
    }

    void alterOffsets(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        change(new GroupRequest.Commit(
                checkId(group), GroupRequest.Membership.NONE, withEpochs(withTopicIds(offsets))));
    }

    /** Adds the leader epochs that are missing and available, so that the group can detect a later loss. */
    private List<GroupOffset> withEpochs(List<GroupOffset> offsets) {
        if (Deadlines.left(context.clock().nanoTime(), deadlineNs) < 2 * EpochSearch.TIMEOUT_NS) {
            return offsets;
        }
        final CompletableFuture<List<CompletableFuture<GroupOffset>>> started = new CompletableFuture<>();
        context.agent()
                .execute(() ->
                        started.complete(offsets.stream().map(this::withEpoch).toList()));
        return context.agent().await(started).stream()
                .map(context.agent()::await)
                .toList();
    }

    private CompletableFuture<GroupOffset> withEpoch(GroupOffset at) {
        return at.leaderEpoch() >= 0
                ? CompletableFuture.completedFuture(at)
                : EpochSearch.epochBefore(context, new TopicPartition(at.topic(), at.partition()), at.offset())
                        .thenApply(epoch -> new GroupOffset(
                                at.topic(), at.topicId(), at.partition(), at.offset(), epoch, at.metadata()));
    }

    void deleteOffsets(String group, Collection<TopicPartition> partitions) {
        final Map<TopicPartition, OffsetAndMetadata> offsets = new LinkedHashMap<>();
        partitions.forEach(name -> offsets.put(name, new OffsetAndMetadata(0)));
        change(new GroupRequest.DeleteOffsets(checkId(group), withTopicIds(offsets)));
    }

    void delete(String group) {
        change(new GroupRequest.Delete(checkId(group)));
    }

    private List<GroupOffset> withTopicIds(Map<TopicPartition, OffsetAndMetadata> offsets) {
        GroupRequests.checkSizes(offsets);
        final Map<String, Integer> highest = new HashMap<>();
        offsets.keySet().forEach(name -> highest.merge(name.topic(), name.partition(), Math::max));
        final Map<String, UUID> ids = new HashMap<>();
        highest.forEach((topic, partition) -> ids.put(topic, topicId(topic, partition)));
        final List<GroupOffset> result = new ArrayList<>();
        offsets.forEach((name, at) -> result.add(new GroupOffset(
                name.topic(),
                Objects.requireNonNull(ids.get(name.topic())),
                name.partition(),
                at.offset(),
                at.leaderEpoch(),
                at.metadata())));
        return result;
    }

    private UUID topicId(String topic, int partition) {
        final long leftNs = Deadlines.left(context.clock().nanoTime(), deadlineNs);
        final TopicDescription known = context.agent().awaitFreshTopic(topic, partition, leftNs);
        if (partition >= known.partitions().size()) {
            throw new UnknownTopicException("unknown partition: topic=" + topic + ", partition=" + partition
                    + ", partitions=" + known.partitions().size());
        }
        return known.topicId();
    }

    private static String checkId(String group) {
        if (Objects.requireNonNull(group, "groupId").isEmpty() || group.length() > GROUP_ID_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "a group id must have 1 to " + GROUP_ID_LENGTH_MAX + " characters: length=" + group.length());
        }
        return group;
    }

    private GroupCall call(GroupRequest request) {
        return new GroupCall(request, route, deadlineNs);
    }

    private GroupReply read(GroupRequest request) {
        final GroupReply reply = context.agent().ask(call(request));
        if (reply.code() != ErrorCode.NONE) {
            throw rejection(request, reply);
        }
        return reply;
    }

    private void change(GroupRequest request) {
        // Reading first finds the coordinator, so that a redirect is not mistaken for an unknown outcome.
        read(
                request instanceof GroupRequest.Commit
                        ? new GroupRequest.FetchOffsets(request.group())
                        : new GroupRequest.Describe(request.group()));
        final GroupCall call = call(request);
        final GroupReply reply;
        try {
            reply = context.agent().ask(call);
        } catch (TidemarkException failure) {
            throw failure.withUnknownOutcome();
        }
        // The group existed above, so an earlier attempt may have deleted it.
        if (reply.code() != ErrorCode.NONE && reply.code() != ErrorCode.GROUP_ID_NOT_FOUND) {
            final TidemarkException failure = rejection(request, reply);
            throw call.wasRetried() ? failure.withUnknownOutcome() : failure;
        }
    }

    private static TidemarkException rejection(GroupRequest request, GroupReply reply) {
        if (reply.code() == ErrorCode.AUTHORIZATION_FAILED) {
            return new AuthorizationException(reply.message());
        }
        // The coordinator treats an admin's commit to an active group as that of an unknown member.
        if (reply.code() == ErrorCode.UNKNOWN_MEMBER_ID
                || (reply.code() == ErrorCode.NON_EMPTY_GROUP && reply.offsets().isEmpty())) {
            return new TidemarkException(
                    ErrorCode.NON_EMPTY_GROUP,
                    "the group has members: group=" + request.group()
                            + "; stop its consumers first, and wait for the session timeout of any that crashed",
                    null);
        }
        return new TidemarkException(
                reply.code(),
                reply.message().isEmpty() ? reply.code().text() + ": group=" + request.group() : reply.message(),
                null);
    }
}
