package io.tidemark.kafka.records;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.GatheredReply;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Tells a consumer where a leader epoch ends, so that it can detect a truncated log (KIP-320). */
public final class OffsetForLeaderEpochHandler implements ApiHandler<OffsetForLeaderEpochRequestData> {
    private final BrokerView broker;

    public OffsetForLeaderEpochHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(OffsetForLeaderEpochRequestData request, KafkaCall call) {
        OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
        GatheredReply gathered = new GatheredReply(call, response);
        PartitionRequests requests = new PartitionRequests(broker, call.session());
        Set<PartitionId> seen = new HashSet<>();
        for (OffsetForLeaderTopic wanted : request.topics()) {
            RequestedTopic topic = RequestedTopic.resolve(broker, call, Right.DESCRIBE, wanted.topic());
            OffsetForLeaderTopicResult results = new OffsetForLeaderTopicResult().setTopic(wanted.topic());
            response.topics().add(results);
            for (OffsetForLeaderPartition partition : wanted.partitions()) {
                EpochEndOffset result = new EpochEndOffset().setPartition(partition.partition());
                results.partitions().add(result);
                PartitionId id = topic.partition(partition.partition());
                if (id == null) {
                    result.setErrorCode(topic.error().code());
                } else if (!seen.add(id)) {
                    result.setErrorCode(Errors.INVALID_REQUEST.code());
                } else {
                    gathered.add();
                    int epoch = partition.leaderEpoch();
                    requests.offsets(id, partition.currentLeaderEpoch(), Schema.CHECK_POSITION, epoch, reply -> {
                        fill(result, epoch, reply);
                        gathered.done();
                    });
                }
            }
        }
        gathered.done();
    }

    private static void fill(EpochEndOffset result, int epoch, OffsetsReplyDecoder reply) {
        ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.OFFSET_NOT_AVAILABLE || code == ErrorCode.NOT_ENOUGH_REPLICAS) {
            result.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
        } else if (code != ErrorCode.NONE) {
            result.setErrorCode(PartitionRequests.error(code).code());
        } else if (epoch >= 0 && epoch <= reply.leaderEpoch()) {
            // An epoch older than the log ends at the log start. Reporting it as unknown would reset the consumer.
            result.setLeaderEpoch(reply.foundEpoch() < 0 ? epoch : reply.foundEpoch())
                    .setEndOffset(reply.foundOffset());
        }
    }
}
