package io.tidemark.pipeline.request;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.Caller;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.MetadataReplyEncoder;
import io.tidemark.wire.sbe.MetadataRequestDecoder;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes metadata replies from a cluster image. */
final class MetadataReplies {
    private MetadataReplies() {}

    static void encode(
            MessageWriter writer, MetadataRequestDecoder request, ClusterImage image, @Nullable Caller caller) {
        MetadataReplyEncoder reply = writer.metadataReply();
        // Clients then discard the reply, and ask the next broker.
        ErrorCode code = image.isLoading() ? ErrorCode.BACK_PRESSURE : ErrorCode.NONE;
        reply.correlationId(request.correlationId())
                .code(code.code())
                .controllerBroker(image.controllerBroker())
                .controllerEpoch(image.controllerEpoch());
        MetadataReplyEncoder.BrokersEncoder brokers =
                reply.brokersCount(image.brokers().size());
        for (BrokerRegistration broker : image.brokers().values()) {
            brokers.next()
                    .id(broker.broker())
                    .incarnation(broker.incarnation())
                    .port(broker.port())
                    .status(code(broker.status()))
                    .lanes(broker.lanes())
                    .host(broker.host())
                    .rack(broker.rack());
        }
        // Without duplicates, a small request cannot multiply the size of the reply.
        Set<String> names = new LinkedHashSet<>();
        for (MetadataRequestDecoder.TopicsDecoder topic : request.topics()) {
            names.add(topic.name());
        }
        boolean isListing = names.isEmpty();
        if (isListing) {
            for (TopicState topic : image.topics()) {
                // Clients need to know that the internal topic exists, to list groups, so they get at least its name.
                if (topic.isInternal() || isVisible(caller, topic.name(), false)) {
                    names.add(topic.name());
                }
            }
        }
        MetadataReplyEncoder.TopicsEncoder topics = reply.topicsCount(names.size());
        for (String name : names) {
            TopicState topic = image.topic(name).orElse(null);
            if (isVisible(caller, name, !isListing && topic != null)) {
                encode(topics.next(), name, topic, image);
            } else {
                encodeFailure(topics.next(), name, ErrorCode.AUTHORIZATION_FAILED);
            }
        }
        reply.clusterId(image.clusterId());
    }

    private static void encode(
            MetadataReplyEncoder.TopicsEncoder topics, String name, @Nullable TopicState topic, ClusterImage image) {
        if (topic == null) {
            ErrorCode code = image.mayLackTopics() ? ErrorCode.COORDINATION_LOST : ErrorCode.UNKNOWN_TOPIC;
            encodeFailure(topics, name, code);
            return;
        }
        int count = image.completePartitions(topic);
        if (count == 0) {
            encodeFailure(topics, name, ErrorCode.BACK_PRESSURE);
            return;
        }
        topics.code(ErrorCode.NONE.code())
                .topicIdHigh(topic.topicId().getMostSignificantBits())
                .topicIdLow(topic.topicId().getLeastSignificantBits());
        List<PartitionId> ids = new ArrayList<>();
        MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder partitions = topics.partitionsCount(count);
        boolean isGrowing = false;
        for (int number = 0; number < count; number++) {
            PartitionId id = new PartitionId(topic.topicId(), number);
            PartitionState state = image.partition(id).orElseThrow().state();
            ids.add(id);
            isGrowing |= topic.lacksReplicas(number, state);
            encode(partitions.next(), number, state);
        }
        Map<String, String> config = topic.config().toMap();
        if (isGrowing) {
            config = new TreeMap<>(config);
            config.put(AdminSettings.REPLICATION_FACTOR, Integer.toString(GrowthScope.REPLICAS));
        }
        if (!image.offlineReasons().isEmpty()) {
            config = withOfflineReasons(config, ids, image);
        }
        MetadataReplyEncoder.TopicsEncoder.SettingsEncoder settings = topics.settingsCount(config.size());
        config.forEach((setting, value) -> settings.next().setting(setting).value(value));
        topics.name(name);
    }

    private static void encode(
            MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder partition, int number, PartitionState state) {
        partition
                .partition(number)
                .leaderBroker(state.leader().broker())
                .leaderIncarnation(state.leader().incarnation())
                .leaderEpoch(state.leaderEpoch())
                .partitionEpoch(state.partitionEpoch())
                .minIsr((short) state.minIsr())
                .durability(code(state.durability()));
        List<Replica> inSync = state.unmarkedIsr();
        MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder.IsrEncoder isr = partition.isrCount(inSync.size());
        for (Replica replica : inSync) {
            isr.next().broker(replica.broker()).incarnation(replica.incarnation());
        }
        List<Replica> eligible = state.unmarkedElr();
        MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder.ElrEncoder elr = partition.elrCount(eligible.size());
        for (Replica replica : eligible) {
            elr.next().broker(replica.broker()).incarnation(replica.incarnation());
        }
        MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder.AssignmentEncoder assignment =
                partition.assignmentCount(state.assignment().size());
        for (int broker : state.assignment()) {
            assignment.next().broker(broker);
        }
        MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder.AddingEncoder adding =
                partition.addingCount(state.adding().size());
        for (int broker : state.adding()) {
            adding.next().broker(broker);
        }
        MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder.RemovingEncoder removing =
                partition.removingCount(state.removing().size());
        for (int broker : state.removing()) {
            removing.next().broker(broker);
        }
    }

    private static Map<String, String> withOfflineReasons(
            Map<String, String> config, List<PartitionId> ids, ClusterImage image) {
        Map<String, StringJoiner> keys = new TreeMap<>();
        for (PartitionId id : ids) {
            String reason = image.offlineReasons().get(id);
            if (reason != null) {
                keys.computeIfAbsent(reason, text -> new StringJoiner(",", AdminSettings.OFFLINE_PREFIX, ""))
                        .add(Integer.toString(id.partition()));
            }
        }
        Map<String, String> all = new TreeMap<>(config);
        keys.forEach((reason, key) -> all.put(key.toString(), reason));
        return all;
    }

    private static short code(BrokerRegistration.Status status) {
        return switch (status) {
            case RUNNING -> 0;
            case LEAVING -> 1;
        };
    }

    private static short code(Durability durability) {
        return switch (durability) {
            // FSYNCING guarantees no more than REPLICATED.
            case REPLICATED, FSYNCING -> 0;
            case FSYNCED -> 1;
        };
    }

    private static boolean isVisible(@Nullable Caller caller, String topic, boolean logDenial) {
        if (caller == null) {
            return true;
        }
        return logDenial
                ? caller.check(Right.DESCRIBE, ResourceType.TOPIC, topic) == null
                : caller.maySee(ResourceType.TOPIC, topic);
    }

    private static void encodeFailure(MetadataReplyEncoder.TopicsEncoder topics, String name, ErrorCode code) {
        topics.code(code.code()).topicIdHigh(0).topicIdLow(0);
        topics.partitionsCount(0);
        topics.settingsCount(0);
        topics.name(name);
    }
}
