package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.ImageWait;
import io.tidemark.kafka.call.ItemSteps;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;

/** Serves OffsetFetch. A consumer that gets "no offset" resets its position, so an unknown offset is an error. */
public final class OffsetFetchHandler implements ApiHandler<OffsetFetchRequestData> {
    private static final int FIRST_WITH_SEVERAL_GROUPS = 8;

    /** The heap that an offset needs until the reply is encoded, besides its metadata. */
    private static final int OFFSET_BYTES = 200;

    /** Once a request holds this much, its remaining groups get an error after which clients ask for them again. */
    private static final int HELD_BYTES_MAX = 4 << 20;

    /** Kafka's limit. The native protocol allows more than the older versions of a reply can hold. */
    static final int METADATA_LENGTH_MAX = 4096;

    private static final GroupOffset NO_OFFSET = new GroupOffset("", new UUID(0, 0), -1, -1, -1, "");

    /** The partitions that a request wants of a group. Duplicates are merged, or they would multiply the reply. */
    private static final class Query {
        private final String group;
        private final Map<String, Set<Integer>> wanted = new LinkedHashMap<>();
        private final boolean requiresStable;
        private boolean wantsAll;

        Query(String group, boolean requiresStable) {
            this.requiresStable = requiresStable;
            this.group = group;
        }

        void add(String topic, List<Integer> partitions) {
            wanted.computeIfAbsent(topic, name -> new LinkedHashSet<>()).addAll(partitions);
        }
    }

    private record GroupResult(String group, Errors error, List<TopicResult> topics) {}

    private record TopicResult(String name, Set<Integer> partitions, Map<Integer, GroupOffset> found, Errors error) {
        GroupOffset offsetOf(int partition) {
            return isUnstable(partition) ? NO_OFFSET : found.getOrDefault(partition, NO_OFFSET);
        }

        Errors errorOf(int partition) {
            return isUnstable(partition) ? Errors.UNSTABLE_OFFSET_COMMIT : error;
        }

        private boolean isUnstable(int partition) {
            return found.getOrDefault(partition, NO_OFFSET).offset() == GroupOffset.UNSTABLE;
        }
    }

    private final BrokerView broker;
    private final GroupRouter router;

    public OffsetFetchHandler(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
    }

    @Override
    public void handle(OffsetFetchRequestData request, KafkaCall call) {
        long heldBytesMax = call.heapBytes() + HELD_BYTES_MAX;
        if (call.version() < FIRST_WITH_SEVERAL_GROUPS) {
            Query query = new Query(request.groupId(), request.requireStable());
            query.wantsAll = request.topics() == null;
            if (!query.wantsAll) {
                request.topics().forEach(topic -> query.add(topic.name(), topic.partitionIndexes()));
            }
            fetch(query, call, heldBytesMax, result -> call.reply(singleGroup(query, result)));
            return;
        }
        Map<String, Query> queries = new LinkedHashMap<>();
        for (OffsetFetchRequestGroup group : request.groups()) {
            Query query = queries.computeIfAbsent(group.groupId(), id -> new Query(id, request.requireStable()));
            if (group.topics() == null) {
                query.wantsAll = true;
            } else {
                group.topics().forEach(topic -> query.add(topic.name(), topic.partitionIndexes()));
            }
        }
        ItemSteps.<Query, GroupResult>run(
                queries.values(),
                (query, done) -> fetch(query, call, heldBytesMax, done),
                results -> call.reply(new OffsetFetchResponseData()
                        .setGroups(results.stream()
                                .map(OffsetFetchHandler::oneOfSeveral)
                                .toList())));
    }

    private void fetch(Query query, KafkaCall call, long heldBytesMax, Consumer<GroupResult> done) {
        if (call.heapBytes() > heldBytesMax) {
            done.accept(failure(query, Errors.COORDINATOR_LOAD_IN_PROGRESS));
            return;
        }
        router.send(call, new GroupRequest.FetchOffsets(query.group, query.requiresStable), reply -> {
            if (reply.code() != ErrorCode.NONE) {
                done.accept(failure(query, groupError(reply.code())));
            } else if (call.heapBytes() > heldBytesMax) {
                done.accept(failure(query, Errors.COORDINATOR_LOAD_IN_PROGRESS));
            } else {
                List<GroupOffset> offsets = query.wantsAll ? reply.offsets() : relevant(query.wanted, reply.offsets());
                call.retain(offsets.stream()
                        .mapToLong(at -> OFFSET_BYTES
                                + at.topic().length()
                                + 2L * at.metadata().length())
                        .sum());
                if (query.wantsAll) {
                    done.accept(new GroupResult(query.group, Errors.NONE, all(offsets)));
                } else {
                    selectWhenCurrent(query, offsets, call, done);
                }
            }
        });
    }

    /** The reply may have to wait, and a small request must not hold all offsets of a large group meanwhile. */
    private static List<GroupOffset> relevant(Map<String, Set<Integer>> wanted, List<GroupOffset> offsets) {
        Set<UUID> seen = new HashSet<>();
        // Any offset of a topic shows whether the topic is hidden or unknown.
        return offsets.stream()
                .filter(at -> seen.add(at.topicId())
                        || wanted.getOrDefault(at.topic(), Set.of()).contains(at.partition()))
                .toList();
    }

    /** Older Java consumers treat COORDINATOR_NOT_AVAILABLE as fatal here. */
    static Errors groupError(ErrorCode code) {
        Errors error = KafkaErrors.ofGroup(code);
        return error == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.NOT_COORDINATOR : error;
    }

    /** An offset with an unknown topic id is of a deleted topic, or of one that this broker has yet to learn of. */
    private void selectWhenCurrent(Query query, List<GroupOffset> offsets, KafkaCall call, Consumer<GroupResult> done) {
        Map<String, Set<UUID>> idsByName = offsets.stream()
                .filter(at -> query.wanted.containsKey(at.topic()) && at.offset() != NO_OFFSET.offset())
                .collect(Collectors.groupingBy(
                        GroupOffset::topic, Collectors.mapping(GroupOffset::topicId, Collectors.toSet())));
        Predicate<ClusterImage> knowsAll = image -> idsByName.values().stream()
                .allMatch(ids -> ids.stream().anyMatch(id -> image.topic(id).isPresent())
                        || ids.stream().allMatch(image::isDeleted));
        ImageWait.until(broker, call, knowsAll, () -> {
            ClusterImage image = broker.image();
            boolean isInDoubt = image.mayLackTopics() && !knowsAll.test(image);
            done.accept(
                    isInDoubt
                            ? failure(query, Errors.COORDINATOR_LOAD_IN_PROGRESS)
                            : new GroupResult(
                                    query.group, Errors.NONE, selected(query.wanted, offsets, image, call.session())));
        });
    }

    private static List<TopicResult> selected(
            Map<String, Set<Integer>> wanted, List<GroupOffset> offsets, ClusterImage image, ClientSession session) {
        Map<String, Map<Integer, GroupOffset>> current = current(offsets, image);
        Set<GroupOffset> stored = new HashSet<>(offsets);
        List<TopicResult> topics = new ArrayList<>();
        wanted.forEach((name, partitions) -> {
            // The rules may have changed since the coordinator hid a topic.
            boolean isDenied = session.check(Right.DESCRIBE, ResourceType.TOPIC, name) != null
                    || image.topic(name)
                            .filter(topic -> stored.contains(GroupOffset.hidden(topic.topicId())))
                            .isPresent();
            topics.add(
                    isDenied
                            ? new TopicResult(name, partitions, Map.of(), Errors.TOPIC_AUTHORIZATION_FAILED)
                            : new TopicResult(name, partitions, current.getOrDefault(name, Map.of()), Errors.NONE));
        });
        return topics;
    }

    /** In any other topic, the same offset is a client's reset to the end, which that client reads back. */
    private boolean isSubscription(GroupOffset offset) {
        return offset.isSubscription()
                && broker.image()
                        .topic(offset.topicId())
                        .filter(topic -> topic.config().deletesConsumed())
                        .isPresent();
    }

    private List<TopicResult> all(List<GroupOffset> offsets) {
        List<TopicResult> topics = new ArrayList<>();
        current(offsets.stream().filter(at -> !isSubscription(at)).toList(), broker.image())
                .forEach((name, found) -> topics.add(new TopicResult(name, found.keySet(), found, Errors.NONE)));
        return topics;
    }

    /** Indexes the offsets by topic name and partition, without those of deleted or hidden topics. */
    private static Map<String, Map<Integer, GroupOffset>> current(List<GroupOffset> offsets, ClusterImage image) {
        Map<String, Map<Integer, GroupOffset>> current = new TreeMap<>();
        for (GroupOffset at : offsets) {
            if (image.topic(at.topic())
                    .filter(topic -> topic.topicId().equals(at.topicId()))
                    .isPresent()) {
                current.computeIfAbsent(at.topic(), name -> new TreeMap<>()).put(at.partition(), at);
            }
        }
        return current;
    }

    private static GroupResult failure(Query query, Errors error) {
        return new GroupResult(query.group, error, List.of());
    }

    private static OffsetFetchResponseData singleGroup(Query query, GroupResult result) {
        List<TopicResult> topics = new ArrayList<>(result.topics);
        if (result.error != Errors.NONE) {
            // Version 1 has no other field for the error.
            query.wanted.forEach(
                    (name, partitions) -> topics.add(new TopicResult(name, partitions, Map.of(), result.error)));
        }
        OffsetFetchResponseData response = new OffsetFetchResponseData().setErrorCode(result.error.code());
        for (TopicResult topic : topics) {
            OffsetFetchResponseTopic out = new OffsetFetchResponseTopic().setName(topic.name);
            response.topics().add(out);
            for (int partition : topic.partitions) {
                GroupOffset at = topic.offsetOf(partition);
                out.partitions()
                        .add(new OffsetFetchResponsePartition()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(at.offset())
                                .setCommittedLeaderEpoch(at.leaderEpoch())
                                .setMetadata(metadataOf(at))
                                .setErrorCode(topic.errorOf(partition).code()));
            }
        }
        return response;
    }

    /** Leaves out a text that a Kafka client could not commit again. */
    private static String metadataOf(GroupOffset offset) {
        return offset.metadata().length() > METADATA_LENGTH_MAX ? "" : offset.metadata();
    }

    /** Kafka has separate classes for the same fields from version 8. */
    private static OffsetFetchResponseGroup oneOfSeveral(GroupResult result) {
        OffsetFetchResponseGroup group =
                new OffsetFetchResponseGroup().setGroupId(result.group).setErrorCode(result.error.code());
        for (TopicResult topic : result.topics) {
            OffsetFetchResponseTopics out = new OffsetFetchResponseTopics().setName(topic.name);
            group.topics().add(out);
            for (int partition : topic.partitions) {
                GroupOffset at = topic.offsetOf(partition);
                out.partitions()
                        .add(new OffsetFetchResponsePartitions()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(at.offset())
                                .setCommittedLeaderEpoch(at.leaderEpoch())
                                .setMetadata(metadataOf(at))
                                .setErrorCode(topic.errorOf(partition).code()));
            }
        }
        return group;
    }
}
