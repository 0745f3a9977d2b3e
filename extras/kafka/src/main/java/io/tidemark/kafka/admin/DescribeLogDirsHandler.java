package io.tidemark.kafka.admin;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeLogDirs for this broker's data directory. Kafka's reassignment tool sends it before every move. */
public final class DescribeLogDirsHandler implements ApiHandler<DescribeLogDirsRequestData> {
    private final BrokerView broker;

    public DescribeLogDirsHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(DescribeLogDirsRequestData request, KafkaCall call) {
        if (call.session().check(Right.DESCRIBE, ResourceType.CLUSTER, "") != null) {
            // Before version 3 there is no error field, and clients treat the empty reply as this error.
            call.reply(new DescribeLogDirsResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
            return;
        }
        Map<String, Set<Integer>> wanted = new HashMap<>();
        if (request.topics() != null) {
            request.topics()
                    .forEach(topic -> wanted.computeIfAbsent(topic.topic(), name -> new HashSet<>())
                            .addAll(topic.partitions()));
        }
        Map<PartitionId, Long> sizes = broker.replicaSizes();
        DescribeLogDirsResult directory = new DescribeLogDirsResult()
                .setLogDir(broker.config().dataDirectory().toAbsolutePath().toString());
        StorageReport.Disk disk = broker.disk();
        if (disk.capacityBytes() > 0) {
            directory.setTotalBytes(disk.capacityBytes()).setUsableBytes(disk.freeBytes());
        }
        for (TopicState topic : broker.image().topics()) {
            DescribeLogDirsTopic hosted = new DescribeLogDirsTopic().setName(topic.name());
            Set<Integer> named = wanted.getOrDefault(topic.name(), Set.of());
            for (int partition = 0; partition < topic.partitions(); partition++) {
                Long size = sizes.get(new PartitionId(topic.topicId(), partition));
                if (size != null && (request.topics() == null || named.contains(partition))) {
                    hosted.partitions()
                            .add(new DescribeLogDirsPartition()
                                    .setPartitionIndex(partition)
                                    .setPartitionSize(size));
                }
            }
            if (!hosted.partitions().isEmpty() && call.session().maySee(ResourceType.TOPIC, topic.name())) {
                directory.topics().add(hosted);
            }
        }
        call.reply(new DescribeLogDirsResponseData().setResults(List.of(directory)));
    }
}
