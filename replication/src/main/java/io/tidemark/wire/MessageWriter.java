package io.tidemark.wire;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.sbe.AdminReplyEncoder;
import io.tidemark.wire.sbe.AdminRequestEncoder;
import io.tidemark.wire.sbe.BarrierReplyEncoder;
import io.tidemark.wire.sbe.BarrierRequestEncoder;
import io.tidemark.wire.sbe.ConditionalProduceRequestEncoder;
import io.tidemark.wire.sbe.ConsumeReplyEncoder;
import io.tidemark.wire.sbe.ConsumeRequestEncoder;
import io.tidemark.wire.sbe.DeleteRecordsReplyEncoder;
import io.tidemark.wire.sbe.DeleteRecordsRequestEncoder;
import io.tidemark.wire.sbe.DescribeBrokerReplyEncoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestEncoder;
import io.tidemark.wire.sbe.FetchReplyEncoder;
import io.tidemark.wire.sbe.FetchRequestEncoder;
import io.tidemark.wire.sbe.GroupReplyEncoder;
import io.tidemark.wire.sbe.GroupRequestEncoder;
import io.tidemark.wire.sbe.HelloEncoder;
import io.tidemark.wire.sbe.HelloReplyEncoder;
import io.tidemark.wire.sbe.InitProducerIdReplyEncoder;
import io.tidemark.wire.sbe.InitProducerIdRequestEncoder;
import io.tidemark.wire.sbe.LoginReplyEncoder;
import io.tidemark.wire.sbe.LoginRequestEncoder;
import io.tidemark.wire.sbe.MarkerRequestEncoder;
import io.tidemark.wire.sbe.MessageHeaderEncoder;
import io.tidemark.wire.sbe.MetadataReplyEncoder;
import io.tidemark.wire.sbe.MetadataRequestEncoder;
import io.tidemark.wire.sbe.OffsetsReplyEncoder;
import io.tidemark.wire.sbe.OffsetsRequestEncoder;
import io.tidemark.wire.sbe.ProduceReplyEncoder;
import io.tidemark.wire.sbe.ProduceRequestEncoder;
import io.tidemark.wire.sbe.ProducersReplyEncoder;
import io.tidemark.wire.sbe.ProducersRequestEncoder;
import io.tidemark.wire.sbe.RecordTimesReplyEncoder;
import io.tidemark.wire.sbe.RecordTimesRequestEncoder;
import io.tidemark.wire.sbe.StorageReplyEncoder;
import io.tidemark.wire.sbe.StorageRequestEncoder;
import io.tidemark.wire.sbe.UpdateStatesReplyEncoder;
import io.tidemark.wire.sbe.UpdateStatesRequestEncoder;
import io.tidemark.wire.sbe.WitnessReplyEncoder;
import io.tidemark.wire.sbe.WitnessRequestEncoder;
import org.agrona.MutableDirectBuffer;
import org.agrona.sbe.MessageEncoderFlyweight;
import org.jetbrains.annotations.ApiStatus;

/**
 * Encodes messages into a reusable, growing buffer.
 *
 * <p>Call the method for the message and fill the returned encoder: fields in any order, then groups and
 * variable-length data in schema order. Then send the first {@link #length()} bytes of {@link #buffer()}. The next
 * message overwrites them. Allocation-free in steady state; not thread-safe.
 */
@ApiStatus.Internal
public final class MessageWriter {
    private final MutableDirectBuffer buffer = Buffers.expandable(512);
    private final MessageHeaderEncoder messageHeader = new MessageHeaderEncoder();
    private final HelloEncoder hello = new HelloEncoder();
    private final HelloReplyEncoder helloReply = new HelloReplyEncoder();
    private final ProduceRequestEncoder produceRequest = new ProduceRequestEncoder();
    private final ProduceReplyEncoder produceReply = new ProduceReplyEncoder();
    private final FetchRequestEncoder fetchRequest = new FetchRequestEncoder();
    private final FetchReplyEncoder fetchReply = new FetchReplyEncoder();
    private final ConsumeRequestEncoder consumeRequest = new ConsumeRequestEncoder();
    private final ConsumeReplyEncoder consumeReply = new ConsumeReplyEncoder();
    private final MetadataRequestEncoder metadataRequest = new MetadataRequestEncoder();
    private final MetadataReplyEncoder metadataReply = new MetadataReplyEncoder();
    private final AdminRequestEncoder adminRequest = new AdminRequestEncoder();
    private final AdminReplyEncoder adminReply = new AdminReplyEncoder();
    private final InitProducerIdRequestEncoder initProducerIdRequest = new InitProducerIdRequestEncoder();
    private final InitProducerIdReplyEncoder initProducerIdReply = new InitProducerIdReplyEncoder();
    private final OffsetsRequestEncoder offsetsRequest = new OffsetsRequestEncoder();
    private final OffsetsReplyEncoder offsetsReply = new OffsetsReplyEncoder();
    private final UpdateStatesRequestEncoder updateStatesRequest = new UpdateStatesRequestEncoder();
    private final UpdateStatesReplyEncoder updateStatesReply = new UpdateStatesReplyEncoder();
    private final DescribeBrokerRequestEncoder describeBrokerRequest = new DescribeBrokerRequestEncoder();
    private final DescribeBrokerReplyEncoder describeBrokerReply = new DescribeBrokerReplyEncoder();
    private final GroupRequestEncoder groupRequest = new GroupRequestEncoder();
    private final GroupReplyEncoder groupReply = new GroupReplyEncoder();
    private final DeleteRecordsReplyEncoder deleteRecordsReply = new DeleteRecordsReplyEncoder();
    private final DeleteRecordsRequestEncoder deleteRecordsRequest = new DeleteRecordsRequestEncoder();
    private final ConditionalProduceRequestEncoder conditionalProduceRequest = new ConditionalProduceRequestEncoder();
    private final WitnessRequestEncoder witnessRequest = new WitnessRequestEncoder();
    private final WitnessReplyEncoder witnessReply = new WitnessReplyEncoder();
    private final BarrierReplyEncoder barrierReply = new BarrierReplyEncoder();
    private final BarrierRequestEncoder barrierRequest = new BarrierRequestEncoder();
    private final MarkerRequestEncoder markerRequest = new MarkerRequestEncoder();
    private final ProducersRequestEncoder producersRequest = new ProducersRequestEncoder();
    private final ProducersReplyEncoder producersReply = new ProducersReplyEncoder();
    private final StorageRequestEncoder storageRequest = new StorageRequestEncoder();
    private final StorageReplyEncoder storageReply = new StorageReplyEncoder();
    private final RecordTimesRequestEncoder recordTimesRequest = new RecordTimesRequestEncoder();
    private final RecordTimesReplyEncoder recordTimesReply = new RecordTimesReplyEncoder();
    private final LoginRequestEncoder loginRequest = new LoginRequestEncoder();
    private final LoginReplyEncoder loginReply = new LoginReplyEncoder();
    private MessageEncoderFlyweight current = hello;

    /** Returns the buffer, always the same instance, with the current message at index 0. */
    public MutableDirectBuffer buffer() {
        return buffer;
    }

    /** Returns the bytes encoded so far, including the SBE message header. */
    public int length() {
        return MessageHeaderEncoder.ENCODED_LENGTH + current.encodedLength();
    }

    public byte[] copy() {
        byte[] bytes = new byte[length()];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    public HelloEncoder hello() {
        current = hello;
        return hello.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public HelloReplyEncoder helloReply() {
        current = helloReply;
        return helloReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public ProduceRequestEncoder produceRequest() {
        current = produceRequest;
        return produceRequest.wrapAndApplyHeader(buffer, 0, messageHeader).transactionNumber(TransactionRef.ANY);
    }

    public ProduceReplyEncoder produceReply() {
        current = produceReply;
        return produceReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public FetchRequestEncoder fetchRequest() {
        current = fetchRequest;
        return fetchRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public FetchReplyEncoder fetchReply() {
        current = fetchReply;
        return fetchReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public ConsumeRequestEncoder consumeRequest() {
        current = consumeRequest;
        return consumeRequest.wrapAndApplyHeader(buffer, 0, messageHeader).readsCommitted((short) 0);
    }

    public ConsumeReplyEncoder consumeReply() {
        current = consumeReply;
        return consumeReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public MetadataRequestEncoder metadataRequest() {
        current = metadataRequest;
        return metadataRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public MetadataReplyEncoder metadataReply() {
        current = metadataReply;
        return metadataReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public AdminRequestEncoder adminRequest() {
        current = adminRequest;
        return adminRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public AdminReplyEncoder adminReply() {
        current = adminReply;
        return adminReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public InitProducerIdRequestEncoder initProducerIdRequest() {
        current = initProducerIdRequest;
        return initProducerIdRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public InitProducerIdReplyEncoder initProducerIdReply() {
        current = initProducerIdReply;
        return initProducerIdReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public OffsetsRequestEncoder offsetsRequest() {
        current = offsetsRequest;
        return offsetsRequest
                .wrapAndApplyHeader(buffer, 0, messageHeader)
                .findTimestamp(-1)
                .findEpoch(-1);
    }

    public OffsetsReplyEncoder offsetsReply() {
        current = offsetsReply;
        return offsetsReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public UpdateStatesRequestEncoder updateStatesRequest() {
        current = updateStatesRequest;
        return updateStatesRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public UpdateStatesReplyEncoder updateStatesReply() {
        current = updateStatesReply;
        return updateStatesReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public DescribeBrokerRequestEncoder describeBrokerRequest() {
        current = describeBrokerRequest;
        return describeBrokerRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public DescribeBrokerReplyEncoder describeBrokerReply() {
        current = describeBrokerReply;
        return describeBrokerReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public WitnessRequestEncoder witnessRequest() {
        current = witnessRequest;
        return witnessRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public WitnessReplyEncoder witnessReply() {
        current = witnessReply;
        return witnessReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public GroupRequestEncoder groupRequest() {
        current = groupRequest;
        return groupRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public GroupReplyEncoder groupReply() {
        current = groupReply;
        return groupReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public ConditionalProduceRequestEncoder conditionalProduceRequest() {
        current = conditionalProduceRequest;
        return conditionalProduceRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public DeleteRecordsRequestEncoder deleteRecordsRequest() {
        current = deleteRecordsRequest;
        return deleteRecordsRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public DeleteRecordsReplyEncoder deleteRecordsReply() {
        current = deleteRecordsReply;
        return deleteRecordsReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public LoginReplyEncoder loginReply() {
        current = loginReply;
        return loginReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public LoginRequestEncoder loginRequest() {
        current = loginRequest;
        return loginRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public BarrierReplyEncoder barrierReply() {
        current = barrierReply;
        return barrierReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public BarrierRequestEncoder barrierRequest() {
        current = barrierRequest;
        return barrierRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public MarkerRequestEncoder markerRequest() {
        current = markerRequest;
        return markerRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public ProducersRequestEncoder producersRequest() {
        current = producersRequest;
        return producersRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public ProducersReplyEncoder producersReply() {
        current = producersReply;
        return producersReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public StorageRequestEncoder storageRequest() {
        current = storageRequest;
        return storageRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public StorageReplyEncoder storageReply() {
        current = storageReply;
        return storageReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public RecordTimesRequestEncoder recordTimesRequest() {
        current = recordTimesRequest;
        return recordTimesRequest.wrapAndApplyHeader(buffer, 0, messageHeader);
    }

    public RecordTimesReplyEncoder recordTimesReply() {
        current = recordTimesReply;
        return recordTimesReply.wrapAndApplyHeader(buffer, 0, messageHeader);
    }
}
