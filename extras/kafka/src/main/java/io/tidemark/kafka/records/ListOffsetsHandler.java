package io.tidemark.kafka.records;

import static io.tidemark.kafka.call.PartitionRequests.UNSET;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.GatheredReply;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Schema;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;

/** Finds the log start, the high watermark, or the first committed record at or after a time or with the largest. */
public final class ListOffsetsHandler implements ApiHandler<ListOffsetsRequestData> {
    private static final long LATEST = -1;
    private static final long EARLIEST = -2;
    private static final long MAX_TIMESTAMP = -3;
    private static final long EARLIEST_LOCAL = -4;
    /** The first version for each special timestamp from -1 down. The last two ask about remote storage. */
    private static final List<Integer> SPECIAL_SINCE = List.of(1, 1, 7, 8, 9, 11);

    private static final long FORWARD_TIMEOUT_MS = 5_000;
    private static final int LEADER_EPOCH_SINCE = 4;
    private static final int OFFSET_NOT_AVAILABLE_SINCE = 5;

    private final BrokerView broker;

    public ListOffsetsHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(ListOffsetsRequestData request, KafkaCall call) {
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        GatheredReply gathered = new GatheredReply(call, response);
        PartitionRequests requests = new PartitionRequests(broker, call.session());
        Set<PartitionId> seen = new HashSet<>();
        boolean readsCommitted = request.isolationLevel() == 1;
        for (ListOffsetsTopic wanted : request.topics()) {
            RequestedTopic topic = RequestedTopic.resolve(broker, call, Right.DESCRIBE, wanted.name());
            ListOffsetsTopicResponse results = new ListOffsetsTopicResponse().setName(wanted.name());
            response.topics().add(results);
            for (ListOffsetsPartition partition : wanted.partitions()) {
                var result = new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                PartitionId id = topic.partition(partition.partitionIndex());
                long timestamp = partition.timestamp();
                if (id == null) {
                    result.setErrorCode(topic.error().code());
                } else if (!isSupported(timestamp, call.version())) {
                    result.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
                } else if (!seen.add(id)) {
                    result.setErrorCode(Errors.INVALID_REQUEST.code());
                } else {
                    gathered.add();
                    requests.offsets(id, partition.currentLeaderEpoch(), findTimestamp(timestamp), UNSET, reply -> {
                        fill(result, timestamp, reply, call.version(), readsCommitted);
                        if (reply.code() == ErrorCode.NOT_LEADER.code()) {
                            askLeader(id, partition, result, call, gathered, readsCommitted);
                        }
                        gathered.done();
                    });
                }
            }
        }
        gathered.done();
    }

    private static boolean isSupported(long timestamp, short version) {
        return timestamp >= 0
                || (timestamp >= -SPECIAL_SINCE.size() && version >= SPECIAL_SINCE.get((int) -timestamp - 1));
    }

    /** Without a search, the reply has no found offset, which is Kafka's result for a log without remote storage. */
    private static long findTimestamp(long timestamp) {
        return timestamp == MAX_TIMESTAMP ? Schema.FIND_MAX_TIMESTAMP : Math.max(UNSET, timestamp);
    }

    /** Versions of librdkafka ask the follower that they read from, and retry there for as long as it rejects them. */
    private void askLeader(
            PartitionId id,
            ListOffsetsPartition wanted,
            ListOffsetsPartitionResponse result,
            KafkaCall call,
            GatheredReply gathered,
            boolean readsCommitted) {
        ClusterImage image = broker.image();
        BrokerRegistration leader = image.partition(id)
                .map(known -> image.brokers().get(known.state().leader().broker()))
                .orElse(null);
        if (leader == null || !FetchState.of(broker, call.session()).requests().allowsFollower()) {
            return;
        }
        MessageWriter request = PartitionRequests.encodeOffsets(
                broker.writer(), id, wanted.currentLeaderEpoch(), findTimestamp(wanted.timestamp()), UNSET);
        gathered.add();
        call.session()
                .sendAsBroker(
                        leader,
                        BrokerView.laneOn(leader, id),
                        request,
                        FORWARD_TIMEOUT_MS,
                        frame -> {
                            OffsetsReplyDecoder reply = broker.reader()
                                    .offsetsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
                            fill(
                                    result.setErrorCode(Errors.NONE.code()),
                                    wanted.timestamp(),
                                    reply,
                                    call.version(),
                                    readsCommitted);
                            gathered.done();
                        },
                        gathered::done);
    }

    private static void fill(
            ListOffsetsPartitionResponse result,
            long timestamp,
            OffsetsReplyDecoder reply,
            short version,
            boolean readsCommitted) {
        long endOffset = readsCommitted ? reply.lastStableOffset() : reply.endOffset();
        ErrorCode code = ErrorCode.of(reply.code());
        if (code == ErrorCode.OFFSET_NOT_AVAILABLE && version < OFFSET_NOT_AVAILABLE_SINCE) {
            result.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
        } else if (code != ErrorCode.NONE) {
            result.setErrorCode(PartitionRequests.error(code).code());
        } else if (timestamp == EARLIEST || timestamp == EARLIEST_LOCAL) {
            result.setOffset(reply.logStartOffset());
        } else if (timestamp == LATEST) {
            result.setOffset(endOffset).setLeaderEpoch(reply.leaderEpoch());
        } else if (!readsCommitted || reply.foundOffset() < endOffset) {
            result.setOffset(reply.foundOffset())
                    .setTimestamp(reply.foundTimestamp())
                    .setLeaderEpoch(reply.foundEpoch());
        }
        if (version < LEADER_EPOCH_SINCE) {
            result.setLeaderEpoch(UNSET);
        }
    }
}
