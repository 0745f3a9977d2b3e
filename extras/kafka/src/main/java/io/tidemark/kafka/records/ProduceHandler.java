package io.tidemark.kafka.records;

import static io.tidemark.kafka.call.PartitionRequests.UNSET;

import io.tidemark.controller.KafkaTopicSettings;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.GatheredReply;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.PartitionRequests;
import io.tidemark.kafka.call.RequestedTopic;
import io.tidemark.kafka.coordinator.AbortableErrors;
import io.tidemark.kafka.coordinator.TransactionRouter;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.security.Right;
import io.tidemark.transport.Frame;
import io.tidemark.wire.BatchSizeLimit;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.KafkaAppend;
import io.tidemark.wire.RecordError;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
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
 * The lane validates the records and checks the sequence numbers. The batches of a transaction first need its number
 * from the coordinator.
 */
public final class ProduceHandler implements ApiHandler<ProduceRequestData> {
    /** Version 13 has topic ids instead of names. */
    public static final int VERSION_MAX = 12;

    private static final int MAGIC_INDEX = 16;
    private static final int MAGIC = 2;
    private static final byte[] NO_BYTES = {};
    private static final int STORAGE_ERROR_SINCE = 4;
    private static final int KAFKA_JS_VERSION_MAX = 7;

    /** Per reply, because a small compressed batch can hold many invalid records. */
    private static final int RECORD_ERRORS_MAX = 4096;

    private record Rejection(Errors error, @Nullable String message) {}

    private final BrokerView broker;
    private final TransactionRouter transactions;
    private final ProducerRetries retries;
    private final MutableDirectBuffer bytes = Buffers.empty();
    private final RecordBatch batch = new RecordBatch();

    public ProduceHandler(BrokerView broker, TransactionRouter transactions) {
        this.broker = broker;
        this.transactions = transactions;
        this.retries = new ProducerRetries(broker::nowNs);
    }

    @Override
    public void handle(ProduceRequestData request, KafkaCall call) {
        handle(request, call, isUnpipelined(request, call), call::reply);
    }

    /** Passes the response on, unless the request has acks 0. */
    void handle(
            ProduceRequestData request, KafkaCall call, boolean isUnpipelined, Consumer<ProduceResponseData> onDone) {
        ProduceResponseData response = new ProduceResponseData();
        Produce produce =
                new Produce(call, new GatheredReply(() -> onDone.accept(response)), new RecordErrors(), isUnpipelined);
        List<Append> unverified = new ArrayList<>(0);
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
                int length =
                        partition.records() == null ? 0 : partition.records().sizeInBytes();
                Rejection rejection =
                        id == null ? new Rejection(topic.error(), topic.denial()) : check(request, topic, length);
                if (rejection == null && batch.isTransactional()) {
                    rejection = checkTransactional(request, call, unverified);
                }
                if (rejection != null) {
                    hasRejection = true;
                    result.setErrorCode(rejection.error().code()).setErrorMessage(rejection.message());
                    continue;
                }
                Append append = new Append(Objects.requireNonNull(id), request, produce, result);
                if (batch.isTransactional()) {
                    unverified.add(append.keep(data.name()));
                } else {
                    append.send(bytes, TransactionRef.ANY);
                }
            }
        }
        // Drops the reference to the network buffer.
        bytes.wrap(0, 0);
        if (!unverified.isEmpty()) {
            verify(request.transactionalId(), unverified, call);
        }
        if (request.acks() != 0) {
            produce.gathered.done();
        } else if (hasRejection) {
            // As in Kafka, this is the only way to tell the producer.
            call.session().disconnect();
        } else {
            call.noReply();
        }
    }

    /** Returns the size above which a batch is rejected unread. */
    int bytesMax(String topic) {
        return broker.image().topic(topic).map(state -> limitOf(state).bytes()).orElse(0);
    }

    private BatchSizeLimit limitOf(TopicState topic) {
        return BatchSizeLimit.of(
                topic.config().maxMessageBytes(), broker.config().batchBytesMax());
    }

    private @Nullable Rejection check(ProduceRequestData request, RequestedTopic topic, int length) {
        if (request.acks() < -1 || request.acks() > 1) {
            return new Rejection(Errors.INVALID_REQUIRED_ACKS, "acks must be -1, 0 or 1: acks=" + request.acks());
        }
        if (topic.isInternal()) {
            return new Rejection(
                    Errors.INVALID_TOPIC_EXCEPTION, "clients cannot write to the internal topic of consumer groups");
        }
        if (bytes.capacity() > MAGIC_INDEX && bytes.getByte(MAGIC_INDEX) != MAGIC) {
            return new Rejection(
                    Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT,
                    "only message format 2 is supported: magic=" + bytes.getByte(MAGIC_INDEX)
                            + "; use a client for Kafka 0.11 or later");
        }
        BatchSizeLimit limit = limitOf(Objects.requireNonNull(topic.state()));
        if (length > limit.bytes()) {
            return new Rejection(
                    Errors.MESSAGE_TOO_LARGE, "the batch is too large: bytes=" + length + ", " + limit.advice());
        }
        if (length > bytes.capacity()) {
            return new Rejection(Errors.NOT_LEADER_OR_FOLLOWER, "the topic has changed while the batch was received");
        }
        try {
            batch.wrap(bytes, 0, length);
            return null;
        } catch (InvalidBatchException e) {
            return new Rejection(Errors.INVALID_RECORD, e.getMessage());
        }
    }

    private @Nullable Rejection checkTransactional(ProduceRequestData request, KafkaCall call, List<Append> earlier) {
        String denial = request.transactionalId() == null
                ? "a transactional batch needs a transactional id"
                : TransactionRouter.deny(call, request.transactionalId());
        if (denial != null) {
            return new Rejection(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, denial);
        }
        if (request.acks() != -1) {
            return new Rejection(Errors.INVALID_REQUIRED_ACKS, "a transaction needs acks -1: acks=" + request.acks());
        }
        Append first = earlier.isEmpty() ? null : earlier.get(0);
        return first == null || (first.producerId == batch.producerId() && first.producerEpoch == batch.producerEpoch())
                ? null
                : new Rejection(Errors.INVALID_RECORD, "the transactional batches of a request must have one producer");
    }

    /** A batch that overtakes an earlier one meanwhile has the wrong sequence number, and is sent again. */
    private void verify(String transactionalId, List<Append> appends, KafkaCall call) {
        TransactionRef producer = TransactionRouter.producer(appends.get(0).producerId, appends.get(0).producerEpoch);
        List<GroupOffset> partitions = appends.stream()
                .map(each -> GroupOffset.ofPartition(each.topic, each.id.topicId(), each.id.partition()))
                .toList();
        transactions.verify(
                call,
                new TransactionRequest.Verify(transactionalId, producer, partitions, ""),
                reply -> appends.forEach(each -> each.onVerified(reply)));
    }

    /**
     * Returns whether the request comes from a client that sends one at a time and must not be asked for a retry. After
     * an error in one partition, KafkaJS reuses the sequence numbers of the others for different records. Java clients
     * since 2.4 use a later version, and librdkafka has one partition in a request.
     */
    private static boolean isUnpipelined(ProduceRequestData request, KafkaCall call) {
        return !request.topicData().isEmpty()
                && isUnpipelined(
                        call.version(),
                        request.topicData().size(),
                        request.topicData().iterator().next().partitionData().size());
    }

    static boolean isUnpipelined(short version, int topics, int partitionsOfFirst) {
        return version <= KAFKA_JS_VERSION_MAX && (topics > 1 || partitionsOfFirst > 1);
    }

    private static Errors error(ErrorCode code, short version) {
        return switch (code) {
            case INVALID_REQUEST -> Errors.INVALID_RECORD;
            // Clients treat DUPLICATE_SEQUENCE_NUMBER as success, but the original batch may be uncommitted.
            case DUPLICATE_SEQUENCE -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case CONCURRENT_TRANSACTIONS -> Errors.NOT_ENOUGH_REPLICAS;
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

    /** What the batches of one request share. */
    private record Produce(KafkaCall call, GatheredReply gathered, RecordErrors recordErrors, boolean isUnpipelined) {}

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
        private final boolean isOldest;
        private final byte acks;
        private final int timeoutMs;
        private String topic = "";
        private byte[] kept = NO_BYTES;

        Append(PartitionId id, ProduceRequestData request, Produce produce, PartitionProduceResponse result) {
            this.id = id;
            this.call = produce.call;
            this.result = result;
            this.gathered = produce.gathered;
            this.recordErrors = produce.recordErrors;
            this.isOldest = retries.onBatch(id, producerId, producerEpoch, sequence) || produce.isUnpipelined;
            this.acks = acks(request);
            this.timeoutMs = timeoutMs(request);
            gathered.add();
        }

        /** Copies the batch, which must wait for its coordinator. */
        Append keep(String topicName) {
            topic = topicName;
            kept = new byte[bytes.capacity()];
            bytes.getBytes(0, kept);
            call.retain(kept.length);
            return this;
        }

        void onVerified(GroupReply reply) {
            MutableDirectBuffer copy = Buffers.wrap(kept);
            kept = NO_BYTES;
            call.retain(-copy.capacity());
            if (reply.code() == ErrorCode.NONE) {
                send(copy, reply.transaction().ref().number());
                return;
            }
            // Every Kafka client retries after NOT_ENOUGH_REPLICAS, and knows that nothing was stored.
            Errors error = reply.code().retriable()
                    ? Errors.NOT_ENOUGH_REPLICAS
                    : AbortableErrors.of(reply.code(), call, KafkaErrors.ofTransaction(reply.code(), false));
            result.setErrorCode(error.code()).setErrorMessage(reply.message());
            retries.onRejected(id, producerId, producerEpoch, sequence);
            gathered.done();
        }

        void send(DirectBuffer records, int transactionNumber) {
            broker.writer()
                    .produceRequest()
                    .topicIdHigh(id.topicId().getMostSignificantBits())
                    .topicIdLow(id.topicId().getLeastSignificantBits())
                    .partition(id.partition())
                    .leaderEpoch(isOldest ? KafkaAppend.OLDEST_BATCH : KafkaAppend.ANY_BATCH)
                    .acks(acks)
                    .timeoutMs(timeoutMs)
                    .transactionNumber(transactionNumber);
            int lane = broker.laneOf(id.topicId(), id.partition());
            call.session()
                    .send(lane, broker.writer(), records, 0, records.capacity(), acks == 0 ? null : this::onReply);
        }

        /** Kafka applies flush.messages before any reply, but a lane waits for an fsync only with acks ALL. */
        private byte acks(ProduceRequestData request) {
            boolean needsFsync = request.acks() == 1
                    && broker.image()
                            .topic(id.topicId())
                            .filter(topic -> topic.durability().requiresFsync()
                                    && KafkaTopicSettings.asksForFsync(
                                            topic.config().asSet().getOrDefault(TopicConfig.FLUSH_MESSAGES, "")))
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
            return isAlone ? KafkaCall.DEFAULT_TIMEOUT_MS : 0;
        }

        private void onReply(Frame frame) {
            ProduceReplyDecoder reply =
                    broker.reader().produceReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            ErrorCode code = ErrorCode.of(reply.code());
            result.setBaseOffset(Math.max(-1, reply.baseOffset()));
            if (code != ErrorCode.NONE) {
                Errors error = error(code, call.version());
                if (code == ErrorCode.TRANSACTION_ABORTED) {
                    error = AbortableErrors.of(code, call, error);
                }
                result.setErrorCode(error.code()).setErrorMessage(reply.message());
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
