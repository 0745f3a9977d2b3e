package io.tidemark.kafka.admin;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ImageWait;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.Errors;

/** Serves AlterPartitionReassignments and ListPartitionReassignments. */
public final class ReassignmentHandler {
    private final BrokerView broker;

    public ReassignmentHandler(BrokerView broker) {
        this.broker = broker;
    }

    public void alter(AlterPartitionReassignmentsRequestData request, KafkaCall call) {
        Set<AdminCommand.Target> moves = new LinkedHashSet<>();
        Set<AdminCommand.Target> cancellations = new LinkedHashSet<>();
        for (ReassignableTopic topic : request.topics()) {
            for (ReassignablePartition partition : topic.partitions()) {
                if (partition.replicas() == null) {
                    cancellations.add(new AdminCommand.Target(topic.name(), partition.partitionIndex(), List.of()));
                } else {
                    moves.add(new AdminCommand.Target(topic.name(), partition.partitionIndex(), partition.replicas()));
                }
            }
        }
        PartitionOutcomes outcomes = new PartitionOutcomes(new AdminExchange(broker, call, request.timeoutMs()));
        if (!request.allowReplicationFactorChange() && outcomes.overall().isOk()) {
            moves.removeIf(move -> rejectFactorChange(move, outcomes));
        }
        // Kafka's tool clears the throttle if it finds no reassignment, so this broker must list them after the reply.
        Runnable reply = () -> ImageWait.until(
                broker,
                call,
                image -> Stream.concat(moves.stream(), cancellations.stream())
                        .allMatch(change -> !outcomes.isOk(change) || shows(image, change)),
                () -> call.reply(
                        altered(outcomes).setAllowReplicationFactorChange(request.allowReplicationFactorChange())));
        outcomes.apply(
                AdminOperation.CANCEL_REASSIGNMENT,
                cancellations,
                () -> outcomes.apply(AdminOperation.REASSIGN, moves, reply));
    }

    private boolean rejectFactorChange(AdminCommand.Target move, PartitionOutcomes outcomes) {
        int wanted = move.brokers().size();
        int current = state(broker.image(), move)
                .map(state -> finalReplicas(state).size())
                .orElse(wanted);
        if (wanted != current) {
            outcomes.put(
                    move.topic(),
                    move.partition(),
                    new AdminOutcome(
                            Errors.INVALID_REPLICATION_FACTOR,
                            "the request disallows a change of the replication factor: current=" + current
                                    + ", requested=" + wanted));
        }
        return wanted != current;
    }

    private static boolean shows(ClusterImage image, AdminCommand.Target change) {
        return state(image, change)
                .map(state -> change.brokers().isEmpty()
                        ? !state.isReassigning()
                        : finalReplicas(state).equals(change.brokers()))
                .orElse(true);
    }

    private static List<Integer> finalReplicas(PartitionState state) {
        return state.isReassigning() ? state.target() : state.assignment();
    }

    private static Optional<PartitionState> state(ClusterImage image, AdminCommand.Target target) {
        return image.topic(target.topic())
                .filter(topic -> target.partition() >= 0)
                .flatMap(topic -> image.partition(new PartitionId(topic.topicId(), target.partition())))
                .map(VersionedState::state);
    }

    private static AlterPartitionReassignmentsResponseData altered(PartitionOutcomes outcomes) {
        var response = new AlterPartitionReassignmentsResponseData()
                .setErrorCode(outcomes.overall().code())
                .setErrorMessage(outcomes.overall().message());
        outcomes.byTopic().forEach((topic, partitions) -> {
            ReassignableTopicResponse result = new ReassignableTopicResponse().setName(topic);
            partitions.forEach((partition, outcome) -> result.partitions()
                    .add(new ReassignablePartitionResponse()
                            .setPartitionIndex(partition)
                            .setErrorCode(outcome.code())
                            .setErrorMessage(outcome.message())));
            response.responses().add(result);
        });
        return response;
    }

    public void list(ListPartitionReassignmentsRequestData request, KafkaCall call) {
        String denial = call.session().check(Right.DESCRIBE, ResourceType.CLUSTER, "");
        var response = new ListPartitionReassignmentsResponseData().setErrorMessage(denial);
        if (denial != null) {
            call.reply(response.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
            return;
        }
        Map<String, Set<Integer>> wanted = new HashMap<>();
        if (request.topics() != null) {
            request.topics()
                    .forEach(topic -> wanted.computeIfAbsent(topic.name(), name -> new HashSet<>())
                            .addAll(topic.partitionIndexes()));
        }
        ClusterImage image = broker.image();
        for (TopicState topic : image.topics()) {
            List<OngoingPartitionReassignment> ongoing = IntStream.range(0, topic.partitions())
                    .filter(partition -> request.topics() == null
                            || wanted.getOrDefault(topic.name(), Set.of()).contains(partition))
                    .mapToObj(partition -> ongoing(image, new PartitionId(topic.topicId(), partition)))
                    .flatMap(Optional::stream)
                    .toList();
            if (!ongoing.isEmpty() && call.session().maySee(ResourceType.TOPIC, topic.name())) {
                response.topics()
                        .add(new OngoingTopicReassignment()
                                .setName(topic.name())
                                .setPartitions(ongoing));
            }
        }
        call.reply(response);
    }

    private static Optional<OngoingPartitionReassignment> ongoing(ClusterImage image, PartitionId id) {
        return image.partition(id)
                .map(VersionedState::state)
                .filter(PartitionState::isReassigning)
                .map(state -> new OngoingPartitionReassignment()
                        .setPartitionIndex(id.partition())
                        .setReplicas(Stream.concat(state.target().stream(), state.removing().stream())
                                .toList())
                        .setAddingReplicas(state.adding())
                        .setRemovingReplicas(state.removing()));
    }
}
