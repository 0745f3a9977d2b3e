package io.tidemark.kafka;

import static io.tidemark.kafka.PartitionRequests.UNSET;

import io.tidemark.image.TopicConfig;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.BatchSizeLimit;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.KafkaAppend;
import io.tidemark.wire.RecordError;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import java.util.Objects;
import org.agrona.concurrent.UnsafeBuffer;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Passes each batch to its partition's lane before the next request is read, which keeps pipelined requests in order.
 * The lane validates the records and checks the sequence numbers.
 */
final class ProduceHandler implements ApiHandler<ProduceRequestData> {
    private static final int MAGIC_INDEX = 16;
    private static final int MAGIC = 2;
    private static final int STORAGE_ERROR_SINCE = 4;
    private static final int KAFKA_JS_VERSION_MAX = 7;

    /** Per reply, because a small compressed batch can hold many invalid records. */
    private static final int RECORD_ERRORS_MAX = 4096;

    private record Rejection(Errors error, @Nullable String message) {}

    private static final Rejection TRANSACTIONAL = new Rejection(
            Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            "Tidemark does not support transactions; remove transactional.id");

    private final BrokerView broker;
    private final ProducerRetries retries;
    private final UnsafeBuffer bytes = new UnsafeBuffer();
    private final RecordBatch batch = new RecordBatch();

    ProduceHandler(BrokerView broker) {
        this.broker = broker;
        this.retries = new ProducerRetries(broker::nowNs);
    }

    @Override
    public void handle(ProduceRequestData request, KafkaCall call) {
        ProduceResponseData response = new ProduceResponseData();
        GatheredReply gathered = new GatheredReply(call, response);
        RecordErrors recordErrors = new RecordErrors();
        boolean hasRejection = false;
        for (TopicProduceData data : request.topicData()) {
            RequestedTopic topic = RequestedTopic.resolve(broker, call, Right.WRITE, data.name());
            TopicProduceResponse results = new TopicProduceResponse().setName(data.name());
            response.responses().add(results);
            for (PartitionProduceData partition : data.partitionData()) {
                PartitionProduceResponse result = new PartitionProduceResponse()
                        .setIndex(partition.index())
                        .setBaseOffset(-1);
                results.partitionResponses().add(result);
                bytes.wrap((partition.records() instanceof MemoryRecords records ? records : MemoryRecords.EMPTY)
                        .buffer()
                        .slice());
                PartitionId id = topic.partition(partition.index());
                Rejection rejection = id == null ? new Rejection(topic.error(), topic.denial()) : check(request, topic);
                if (rejection != null) {
                    hasRejection = true;
                    result.setErrorCode(rejection.error().code()).setErrorMessage(rejection.message());
                } else {
                    new Append(Objects.requireNonNull(id), call, result, gathered, recordErrors).send(request);
                }
            }
        }
        // Drops the reference to the network buffer.
        bytes.wrap(0, 0);
        if (request.acks() != 0) {
            gathered.done();
        } else if (hasRejection) {
            // As in Kafka, this is the only way to tell the producer.
            call.session().disconnect();
        } else {
            call.noReply();
        }
    }

    private @Nullable Rejection check(ProduceRequestData request, RequestedTopic topic) {
        if (request.acks() < -1 || request.acks() > 1) {
            return new Rejection(Errors.INVALID_REQUIRED_ACKS, "acks must be -1, 0 or 1: acks=" + request.acks());
        }
        if (topic.isInternal()) {
            return new Rejection(
                    Errors.INVALID_TOPIC_EXCEPTION, "clients cannot write to the internal topic of consumer groups");
        }
        int length = bytes.capacity();
        if (length > MAGIC_INDEX && bytes.getByte(MAGIC_INDEX) != MAGIC) {
            return new Rejection(
                    Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT,
                    "only message format 2 is supported: magic=" + bytes.getByte(MAGIC_INDEX)
                            + "; use a client for Kafka 0.11 or later");
        }
        BatchSizeLimit limit = BatchSizeLimit.of(
                Objects.requireNonNull(topic.state()).config().maxMessageBytes(),
                broker.config().batchBytesMax());
        if (length > limit.bytes()) {
            return new Rejection(
                    Errors.MESSAGE_TOO_LARGE, "the batch is too large: bytes=" + length + ", " + limit.advice());
        }
        try {
            return batch.wrap(bytes, 0, length).isTransactional() ? TRANSACTIONAL : null;
        } catch (InvalidBatchException e) {
            return new Rejection(Errors.INVALID_RECORD, e.getMessage());
        }
    }

    /**
     * Returns whether the request comes from a client that sends one at a time and must not be asked for a retry. After
     * an error in one partition, KafkaJS reuses the sequence numbers of the others for different records. Java clients
     * since 2.4 use a later version, and librdkafka has one partition in a request.
     */
    private static boolean isUnpipelined(ProduceRequestData request, KafkaCall call) {
        return call.version() <= KAFKA_JS_VERSION_MAX
                && (request.topicData().size() > 1
                        || request.topicData().iterator().next().partitionData().size() > 1);
    }

    private static Errors error(ErrorCode code, short version) {
        return switch (code) {
            case INVALID_REQUEST -> Errors.INVALID_RECORD;
            // Clients treat DUPLICATE_SEQUENCE_NUMBER as success, but the original batch may be uncommitted.
            case DUPLICATE_SEQUENCE -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case STORAGE_ERROR ->
                version < STORAGE_ERROR_SINCE ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.KAFKA_STORAGE_ERROR;
            default -> PartitionRequests.error(code);
        };
    }

    /** Lists invalid records in the results of one reply, up to its limit. */
    private static final class RecordErrors {
        private int left = RECORD_ERRORS_MAX;

        void add(Frame frame, PartitionProduceResponse result) {
            for (RecordError error :
                    RecordError.decode(frame.buffer(), frame.payloadIndex(), frame.payloadLength(), left)) {
                result.recordErrors()
                        .add(new BatchIndexAndErrorMessage()
                                .setBatchIndex(error.index())
                                .setBatchIndexErrorMessage(error.message()));
                left--;
            }
        }
    }

    /** One batch in flight. Created while {@link #batch} wraps it. */
    private final class Append {
        private final PartitionId id;
        private final KafkaCall call;
        private final PartitionProduceResponse result;
        private final GatheredReply gathered;
        private final RecordErrors recordErrors;
        private final long producerId = batch.producerId();
        private final short producerEpoch = batch.producerEpoch();
        private final int sequence = batch.baseSequence();

        Append(
                PartitionId id,
                KafkaCall call,
                PartitionProduceResponse result,
                GatheredReply gathered,
                RecordErrors recordErrors) {
            this.id = id;
            this.call = call;
            this.result = result;
            this.gathered = gathered;
            this.recordErrors = recordErrors;
        }

        void send(ProduceRequestData request) {
            gathered.add();
            boolean isOldest = retries.onBatch(id, producerId, producerEpoch, sequence) || isUnpipelined(request, call);
            broker.writer()
                    .produceRequest()
                    .topicIdHigh(id.topicId().getMostSignificantBits())
                    .topicIdLow(id.topicId().getLeastSignificantBits())
                    .partition(id.partition())
                    .leaderEpoch(isOldest ? KafkaAppend.OLDEST_BATCH : KafkaAppend.ANY_BATCH)
                    .acks(acks(request))
                    .timeoutMs(timeoutMs(request));
            int lane = broker.laneOf(id.topicId(), id.partition());
            call.session()
                    .send(
                            lane,
                            broker.writer(),
                            bytes,
                            0,
                            bytes.capacity(),
                            request.acks() == 0 ? null : this::onReply);
        }

        /** Kafka applies flush.messages before any reply, but a lane waits for an fsync only with acks ALL. */
        private byte acks(ProduceRequestData request) {
            boolean needsFsync = request.acks() == 1
                    && broker.image()
                            .topic(id.topicId())
                            .filter(topic -> topic.durability().requiresFsync()
                                    && topic.config().asSet().containsKey(TopicConfig.FLUSH_MESSAGES))
                            .isPresent();
            return needsFsync ? -1 : (byte) request.acks();
        }

        /** As in Kafka, a timeout of 0 ends the wait for followers, but not for the leader's own fsync. */
        private int timeoutMs(ProduceRequestData request) {
            if (request.timeoutMs() > 0) {
                return request.timeoutMs();
            }
            boolean isAlone = broker.image()
                    .partition(id)
                    .filter(known -> known.state().isr().size() == 1)
                    .isPresent();
            return isAlone ? AdminExchange.DEFAULT_TIMEOUT_MS : 0;
        }

        private void onReply(Frame frame) {
            ProduceReplyDecoder reply =
                    broker.reader().produceReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            ErrorCode code = ErrorCode.of(reply.code());
            result.setBaseOffset(reply.baseOffset());
            if (code != ErrorCode.NONE) {
                result.setErrorCode(error(code, call.version()).code()).setErrorMessage(reply.message());
                recordErrors.add(frame, result);
                retries.onRejected(id, producerId, producerEpoch, sequence);
            } else {
                retries.onStored(id, producerId, producerEpoch);
                if (frame.payloadLength() == Long.BYTES) {
                    result.setLogAppendTimeMs(frame.buffer().getLong(frame.payloadIndex(), FrameDescriptor.BYTE_ORDER));
                }
            }
            if (code == ErrorCode.UNKNOWN_PRODUCER) {
                // The Java producer repeats the batch until a reply has the log start, and then starts a new epoch.
                new PartitionRequests(broker, call.session()).offsets(id, UNSET, UNSET, UNSET, offsets -> {
                    result.setLogStartOffset(offsets.logStartOffset());
                    gathered.done();
                });
            } else {
                gathered.done();
            }
        }
    }
}
