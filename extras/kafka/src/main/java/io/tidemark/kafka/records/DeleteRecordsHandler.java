package io.tidemark.kafka.records;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.GatheredReply;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.DeleteRecordsReplyDecoder;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises log start offsets, and replies once every in-sync replica has done so. As in Kafka, the request's timeout
 * limits only the wait for followers, so it can be 0.
 */
public final class DeleteRecordsHandler implements ApiHandler<DeleteRecordsRequestData> {
    private static final Logger LOG = LoggerFactory.getLogger(DeleteRecordsHandler.class);
    private static final long POLL_MS = 20;
    private static final long FOLLOWER_TIMEOUT_MS = 5_000;
    private static final long LEADER_GRACE_NS = TimeUnit.SECONDS.toNanos(15);

    private final BrokerView broker;

    public DeleteRecordsHandler(BrokerView broker) {
        this.broker = broker;
    }

    @Override
    public void handle(DeleteRecordsRequestData request, KafkaCall call) {
        DeleteRecordsResponseData response = new DeleteRecordsResponseData();
        GatheredReply gathered = new GatheredReply(call, response);
        long deadlineNs = broker.nowNs() + TimeUnit.MILLISECONDS.toNanos(Math.max(0, request.timeoutMs()));
        for (DeleteRecordsTopic wanted : request.topics()) {
            RequestedTopic topic = RequestedTopic.resolve(broker, call, Right.ADMIN, wanted.name());
            // The reply's collections take quadratic time for repeated keys, so each key is added once.
            DeleteRecordsTopicResult results = response.topics().find(wanted.name());
            if (results == null) {
                results = new DeleteRecordsTopicResult().setName(wanted.name());
                response.topics().add(results);
            }
            for (DeleteRecordsPartition partition : wanted.partitions()) {
                if (results.partitions().find(partition.partitionIndex()) != null) {
                    continue;
                }
                var result = new DeleteRecordsPartitionResult()
                        .setPartitionIndex(partition.partitionIndex())
                        .setLowWatermark(-1);
                results.partitions().add(result);
                PartitionId id = topic.partition(partition.partitionIndex());
                if (id == null) {
                    result.setErrorCode(topic.error().code());
                } else if (topic.isInternal()) {
                    result.setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code());
                } else {
                    gathered.add();
                    new Deletion(id, partition.offset(), deadlineNs, call.session(), result, gathered).askLeader();
                }
            }
        }
        gathered.done();
    }

    /** Deletion is asynchronous, so this polls the leader and then each follower. */
    private final class Deletion {
        private final PartitionId id;
        private final long deadlineNs;
        private final ClientSession session;
        private final DeleteRecordsPartitionResult result;
        private final GatheredReply gathered;
        private final Set<Integer> confirmed =
                new HashSet<>(Set.of(broker.config().brokerId()));
        private long beforeOffset;
        private boolean hasDeleted;

        Deletion(
                PartitionId id,
                long beforeOffset,
                long deadlineNs,
                ClientSession session,
                DeleteRecordsPartitionResult result,
                GatheredReply gathered) {
            this.id = id;
            this.beforeOffset = beforeOffset;
            this.deadlineNs = deadlineNs;
            this.session = session;
            this.result = result;
            this.gathered = gathered;
        }

        void askLeader() {
            session.send(broker.laneOf(id.topicId(), id.partition()), encode(beforeOffset), this::onLeaderReply);
        }

        private void onLeaderReply(Frame frame) {
            DeleteRecordsReplyDecoder reply = decode(frame);
            ErrorCode code = ErrorCode.of(reply.code());
            if (code != ErrorCode.NONE) {
                // The lane rejects a topic that is only compacted as invalid.
                finish(code == ErrorCode.INVALID_REQUEST ? Errors.POLICY_VIOLATION : PartitionRequests.error(code));
                return;
            }
            // Resolves -1 once, so that later records are kept.
            beforeOffset = reply.beforeOffset();
            result.setLowWatermark(reply.logStartOffset());
            if (reply.logStartOffset() < beforeOffset) {
                hasDeleted = true;
                retryUntil(deadlineNs + LEADER_GRACE_NS);
            } else {
                askNextFollower();
            }
        }

        private void askNextFollower() {
            ClusterImage image = broker.image();
            BrokerRegistration follower = image.partition(id).stream()
                    .flatMap(partition -> partition.state().isr().stream())
                    .map(Replica::broker)
                    .filter(replica -> !confirmed.contains(replica))
                    .map(image.brokers()::get)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(null);
            if (follower == null) {
                finish(hasDeleted ? checkMinIsr(image) : Errors.NONE);
                return;
            }
            session.sendAsBroker(
                    follower,
                    BrokerView.laneOn(follower, id),
                    encode(0),
                    FOLLOWER_TIMEOUT_MS,
                    frame -> onFollowerReply(follower.broker(), frame),
                    () -> retryUntil(deadlineNs));
        }

        /** The error is not retriable, because a client's own retry would find nothing to delete, and succeed. */
        private Errors checkMinIsr(ClusterImage image) {
            if (image.partition(id).map(known -> known.state().hasMinIsr()).orElse(true)) {
                return Errors.NONE;
            }
            LOG.warn(
                    "A deletion fails, because the records are deleted on fewer replicas than min ISR, and can return"
                            + " if another replica becomes the leader: topic={}, partition={}, logStartOffset={}; start"
                            + " the missing brokers, and repeat the deletion when they are in sync",
                    image.topic(id.topicId()).map(TopicState::name).orElse(""),
                    id.partition(),
                    beforeOffset);
            return Errors.UNKNOWN_SERVER_ERROR;
        }

        private void onFollowerReply(int follower, Frame frame) {
            long logStartOffset = decode(frame).logStartOffset();
            if (logStartOffset < beforeOffset) {
                result.setLowWatermark(logStartOffset);
                retryUntil(deadlineNs);
            } else {
                confirmed.add(follower);
                askNextFollower();
            }
        }

        private void retryUntil(long limitNs) {
            if (broker.nowNs() - limitNs >= 0) {
                finish(Errors.REQUEST_TIMED_OUT);
            } else {
                session.schedule(POLL_MS, this::askLeader);
            }
        }

        private void finish(Errors error) {
            result.setErrorCode(error.code());
            gathered.done();
        }

        private MessageWriter encode(long offset) {
            broker.writer()
                    .deleteRecordsRequest()
                    .topicIdHigh(id.topicId().getMostSignificantBits())
                    .topicIdLow(id.topicId().getLeastSignificantBits())
                    .partition(id.partition())
                    .beforeOffset(offset);
            return broker.writer();
        }

        private DeleteRecordsReplyDecoder decode(Frame frame) {
            return broker.reader().deleteRecordsReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        }
    }
}
