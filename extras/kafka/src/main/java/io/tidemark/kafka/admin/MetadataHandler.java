package io.tidemark.kafka.admin;

import io.tidemark.controller.DiskNames;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.KafkaOperations;
import io.tidemark.kafka.message.TopicIds;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.ErrorCode;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Serves Metadata from the cluster image, after creating missing topics if the client and the broker allow that. */
public final class MetadataHandler implements ApiHandler<MetadataRequestData> {
    /** Further topics are created when the client asks again. */
    private static final int CREATIONS_MAX = 32;

    private static final int CREATE_TIMEOUT_MS = 5_000;
    private static final int FIRST_VERSION_WITH_ID_LOOKUP = 12;

    private final BrokerView broker;

    public MetadataHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(MetadataRequestData request, KafkaCall call) {
        ClusterImage image = broker.image();
        Lookup lookup = new Lookup(request, call);
        if (request.topics() == null || (call.version() == 0 && request.topics().isEmpty())) {
            for (TopicState topic : image.topics()) {
                if (call.session().maySee(ResourceType.TOPIC, topic.name())) {
                    lookup.errorIfMissing.put(topic.name(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
                }
            }
        } else {
            boolean mayCreate =
                    request.allowAutoTopicCreation() && broker.config().autoCreateTopics();
            for (MetadataRequestTopic topic : request.topics()) {
                if (call.version() >= FIRST_VERSION_WITH_ID_LOOKUP
                        && !topic.topicId().equals(Uuid.ZERO_UUID)) {
                    lookup.addId(image, topic.topicId());
                } else {
                    lookup.addName(image, Objects.requireNonNullElse(topic.name(), ""), mayCreate);
                }
            }
        }
        lookup.replyIfReady();
    }

    /** The topics of one request, without duplicates, which would multiply the size of the reply. */
    private final class Lookup {
        private final boolean withTopicOperations;
        private final boolean withClusterOperations;
        private final KafkaCall call;
        private final Map<String, Errors> errorIfMissing = new LinkedHashMap<>();
        private final Map<Object, MetadataResponseTopic> rejected = new LinkedHashMap<>();
        private int creations;

        Lookup(MetadataRequestData request, KafkaCall call) {
            this.withTopicOperations = request.includeTopicAuthorizedOperations();
            this.withClusterOperations = request.includeClusterAuthorizedOperations();
            this.call = call;
        }

        void addId(ClusterImage image, Uuid id) {
            TopicState topic = image.topic(TopicIds.fromKafka(id)).orElse(null);
            if (topic != null && mayDescribe(topic.name())) {
                errorIfMissing.putIfAbsent(topic.name(), Errors.UNKNOWN_TOPIC_ID);
            } else {
                // After a null name, a Java consumer with a pattern never updates its metadata again.
                rejected.put(
                        id,
                        failure(
                                        call.isLibrdkafka() ? null : "",
                                        topic == null ? Errors.UNKNOWN_TOPIC_ID : Errors.TOPIC_AUTHORIZATION_FAILED)
                                .setTopicId(id));
            }
        }

        void addName(ClusterImage image, String name, boolean mayCreate) {
            if (errorIfMissing.containsKey(name) || rejected.containsKey(name)) {
                return;
            }
            if (!TopicPartition.isValidTopic(name)) {
                rejected.put(name, failure(name, Errors.INVALID_TOPIC_EXCEPTION));
            } else if (!mayDescribe(name)) {
                rejected.put(name, failure(name, Errors.TOPIC_AUTHORIZATION_FAILED));
            } else if (mayCreate && image.topic(name).isEmpty() && !InternalTopicNames.contains(name)) {
                errorIfMissing.put(name, Errors.LEADER_NOT_AVAILABLE);
                if (creations < CREATIONS_MAX) {
                    create(name);
                }
            } else {
                boolean mayExist = image.mayLackTopics();
                errorIfMissing.put(name, mayExist ? Errors.LEADER_NOT_AVAILABLE : Errors.UNKNOWN_TOPIC_OR_PARTITION);
            }
        }

        private boolean mayDescribe(String name) {
            return call.session().check(Right.DESCRIBE, ResourceType.TOPIC, name) == null;
        }

        private void create(String name) {
            creations++;
            AdminCommand command =
                    new AdminCommand(AdminOperation.CREATE_TOPIC.code(), CREATE_TIMEOUT_MS, name, Map.of(), List.of());
            call.session().admin(command, reply -> {
                if (reply.code() == ErrorCode.AUTHORIZATION_FAILED) {
                    errorIfMissing.put(name, Errors.TOPIC_AUTHORIZATION_FAILED);
                } else if (reply.code() == ErrorCode.INVALID_REQUEST || reply.code() == ErrorCode.TOO_FEW_BROKERS) {
                    // A producer fails at once on an invalid topic, but waits for an unknown one.
                    boolean isNameUnusable = DiskNames.rejection(name, broker.image(), errorIfMissing.keySet())
                            .isPresent();
                    errorIfMissing.put(
                            name, isNameUnusable ? Errors.INVALID_TOPIC_EXCEPTION : Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    broker.report(
                            ConnectionProblem.AUTO_CREATION_FAILED,
                            "topic=" + name + ", cause=" + LogText.escape(reply.message()));
                }
                if (reply.code() == ErrorCode.NONE || reply.code() == ErrorCode.TOPIC_EXISTS) {
                    LeaderWait.until(broker, call, name, 0, this::onCreationEnded);
                } else {
                    onCreationEnded();
                }
            });
        }

        private void onCreationEnded() {
            creations--;
            replyIfReady();
        }

        void replyIfReady() {
            if (creations > 0) {
                return;
            }
            ClusterImage image = broker.image();
            MetadataResponseData reply = new MetadataResponseData()
                    .setClusterId(image.clusterId())
                    .setControllerId(broker.controllerId(image));
            for (BrokerView.Node node : broker.nodes(image)) {
                reply.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(node.id())
                                .setHost(node.endpoint().host())
                                .setPort(node.endpoint().port())
                                .setRack(node.rack()));
            }
            errorIfMissing.forEach((name, error) -> reply.topics()
                    .add(image.topic(name).map(topic -> describe(image, topic)).orElseGet(() -> failure(name, error))));
            addAuthorizedOperations(reply);
            reply.topics().addAll(rejected.values());
            call.reply(reply);
        }

        private void addAuthorizedOperations(MetadataResponseData reply) {
            if (withClusterOperations) {
                reply.setClusterAuthorizedOperations(KafkaOperations.authorizedOnCluster(call.session()));
            }
            if (withTopicOperations) {
                for (MetadataResponseTopic topic : reply.topics()) {
                    topic.setTopicAuthorizedOperations(
                            KafkaOperations.authorized(call.session(), ResourceType.TOPIC, topic.name()));
                }
            }
        }
    }

    private static MetadataResponseTopic failure(@Nullable String name, Errors error) {
        return new MetadataResponseTopic().setName(name).setErrorCode(error.code());
    }

    private MetadataResponseTopic describe(ClusterImage image, TopicState topic) {
        UUID id = topic.topicId();
        MetadataResponseTopic reply = new MetadataResponseTopic()
                .setName(topic.name())
                .setTopicId(TopicIds.toKafka(id))
                .setIsInternal(topic.isInternal());
        // Partitions without a state are listed too, because producers hash keys by the count.
        for (int number = 0; number < topic.partitions(); number++) {
            MetadataResponsePartition partition = new MetadataResponsePartition()
                    .setPartitionIndex(number)
                    .setLeaderId(-1)
                    .setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
            image.partition(new PartitionId(id, number)).ifPresent(known -> fill(partition, image, known.state()));
            reply.partitions().add(partition);
        }
        return reply;
    }

    private void fill(MetadataResponsePartition partition, ClusterImage image, PartitionState state) {
        partition.setLeaderEpoch(state.leaderEpoch());
        if (broker.endpointOf(image, state.leader().broker()) != null) {
            partition.setLeaderId(state.leader().broker()).setErrorCode(Errors.NONE.code());
        } else if (image.brokers().containsKey(state.leader().broker())) {
            broker.report(
                    ConnectionProblem.NO_KAFKA_PORT, "leader=" + state.leader().broker());
        }
        Set<Integer> replicas = new LinkedHashSet<>(state.assignment());
        replicas.addAll(state.adding());
        for (int replica : replicas) {
            partition.replicaNodes().add(replica);
            if (!image.brokers().containsKey(replica)) {
                partition.offlineReplicas().add(replica);
            }
        }
        state.unmarkedIsr().forEach(replica -> partition.isrNodes().add(replica.broker()));
    }
}
