package io.tidemark.kafka.admin;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves AlterReplicaLogDirs. A broker has one data directory, so this only confirms that a replica is assigned to it.
 * The rollback file of Kafka's reassignment tool names that directory for every replica.
 */
public final class AlterReplicaLogDirsHandler implements ApiHandler<AlterReplicaLogDirsRequestData> {
    private final BrokerView broker;

    public AlterReplicaLogDirsHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(AlterReplicaLogDirsRequestData request, KafkaCall call) {
        boolean isAllowed = call.session().check(Right.ADMIN, ResourceType.CLUSTER, "") == null;
        AlterReplicaLogDirsResponseData response = new AlterReplicaLogDirsResponseData();
        for (AlterReplicaLogDir directory : request.dirs()) {
            boolean isKnown = isDataDirectory(directory.path());
            for (AlterReplicaLogDirTopic topic : directory.topics()) {
                var results = new AlterReplicaLogDirTopicResult().setTopicName(topic.name());
                for (int partition : topic.partitions()) {
                    Errors error;
                    if (!isAllowed) {
                        error = Errors.CLUSTER_AUTHORIZATION_FAILED;
                    } else if (!isKnown) {
                        error = Errors.LOG_DIR_NOT_FOUND;
                    } else {
                        // The tool retries this error until the broker has learned of the reassignment.
                        error = isAssigned(topic.name(), partition) ? Errors.NONE : Errors.REPLICA_NOT_AVAILABLE;
                    }
                    results.partitions()
                            .add(new AlterReplicaLogDirPartitionResult()
                                    .setPartitionIndex(partition)
                                    .setErrorCode(error.code()));
                }
                response.results().add(results);
            }
        }
        call.reply(response);
    }

    private boolean isDataDirectory(String path) {
        Path own = broker.config().dataDirectory().toAbsolutePath().normalize();
        try {
            return own.equals(own.getFileSystem().getPath(path).normalize());
        } catch (InvalidPathException invalid) {
            return false;
        }
    }

    private boolean isAssigned(String name, int partition) {
        ClusterImage image = broker.image();
        int self = broker.config().brokerId();
        return partition >= 0
                && image.topic(name)
                        .flatMap(topic -> image.partition(new PartitionId(topic.topicId(), partition)))
                        .map(VersionedState::state)
                        .filter(state -> state.assignment().contains(self)
                                || state.target().contains(self))
                        .isPresent();
    }
}
