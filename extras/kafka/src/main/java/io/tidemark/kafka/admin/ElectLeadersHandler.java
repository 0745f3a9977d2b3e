package io.tidemark.kafka.admin;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

/** Serves ElectLeaders. */
public final class ElectLeadersHandler implements ApiHandler<ElectLeadersRequestData> {
    private static final byte PREFERRED = 0;
    private static final byte UNCLEAN = 1;

    private final BrokerView broker;

    public ElectLeadersHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(ElectLeadersRequestData request, KafkaCall call) {
        if (request.electionType() != PREFERRED && request.electionType() != UNCLEAN) {
            call.reply(new ElectLeadersResponseData().setErrorCode(Errors.INVALID_REQUEST.code()));
            return;
        }
        AdminOperation operation =
                request.electionType() == UNCLEAN ? AdminOperation.ELECT_UNCLEAN : AdminOperation.ELECT_PREFERRED;
        PartitionOutcomes outcomes = new PartitionOutcomes(new AdminExchange(broker, call, request.timeoutMs()));
        if (request.topicPartitions() == null) {
            outcomes.applyToAll(operation, broker.image(), () -> reply(outcomes, call));
            return;
        }
        Set<AdminCommand.Target> targets = new LinkedHashSet<>();
        for (TopicPartitions topic : request.topicPartitions()) {
            topic.partitions()
                    .forEach(partition -> targets.add(new AdminCommand.Target(topic.topic(), partition, List.of())));
        }
        outcomes.apply(operation, targets, () -> reply(outcomes, call));
    }

    private static void reply(PartitionOutcomes outcomes, KafkaCall call) {
        ElectLeadersResponseData response = new ElectLeadersResponseData();
        if (call.version() > 0) {
            response.setErrorCode(outcomes.overall().code());
        }
        outcomes.byTopic().forEach((topic, partitions) -> {
            ReplicaElectionResult result = new ReplicaElectionResult().setTopic(topic);
            partitions.forEach((partition, outcome) -> result.partitionResult()
                    .add(new PartitionResult()
                            .setPartitionId(partition)
                            .setErrorCode(outcome.code())
                            .setErrorMessage(outcome.message())));
            response.replicaElectionResults().add(result);
        });
        call.reply(response);
    }
}
