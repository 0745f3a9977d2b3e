package io.tidemark.wire;

import io.tidemark.wire.sbe.AdminReplyDecoder;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.BarrierReplyDecoder;
import io.tidemark.wire.sbe.BarrierRequestDecoder;
import io.tidemark.wire.sbe.ConditionalProduceRequestDecoder;
import io.tidemark.wire.sbe.ConsumeReplyDecoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.DeleteRecordsReplyDecoder;
import io.tidemark.wire.sbe.DeleteRecordsRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerReplyDecoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.FetchReplyDecoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import io.tidemark.wire.sbe.GroupReplyDecoder;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import io.tidemark.wire.sbe.HelloDecoder;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.InitProducerIdReplyDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestDecoder;
import io.tidemark.wire.sbe.LoginReplyDecoder;
import io.tidemark.wire.sbe.LoginRequestDecoder;
import io.tidemark.wire.sbe.MarkerRequestDecoder;
import io.tidemark.wire.sbe.MessageHeaderDecoder;
import io.tidemark.wire.sbe.MetadataReplyDecoder;
import io.tidemark.wire.sbe.MetadataRequestDecoder;
import io.tidemark.wire.sbe.OffsetsReplyDecoder;
import io.tidemark.wire.sbe.OffsetsRequestDecoder;
import io.tidemark.wire.sbe.ProduceReplyDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import io.tidemark.wire.sbe.ProducersReplyDecoder;
import io.tidemark.wire.sbe.ProducersRequestDecoder;
import io.tidemark.wire.sbe.RecordTimesReplyDecoder;
import io.tidemark.wire.sbe.RecordTimesRequestDecoder;
import io.tidemark.wire.sbe.StorageReplyDecoder;
import io.tidemark.wire.sbe.StorageRequestDecoder;
import io.tidemark.wire.sbe.UpdateStatesReplyDecoder;
import io.tidemark.wire.sbe.UpdateStatesRequestDecoder;
import io.tidemark.wire.sbe.WitnessReplyDecoder;
import io.tidemark.wire.sbe.WitnessRequestDecoder;
import org.agrona.DirectBuffer;
import org.jetbrains.annotations.ApiStatus;

/**
 * Validates a message against its frame's bounds and then wraps the generated decoder, so that no input can cause a
 * read outside the frame.
 *
 * <p>Each method takes the index and length of a message, including its SBE header, and throws {@link
 * WireFormatException} if it is malformed. The returned decoder is valid until the next call of the same method, as
 * long as the buffer is. Allocation-free; not thread-safe.
 */
@ApiStatus.Internal
public final class MessageReader {
    private final MessageHeaderDecoder messageHeader = new MessageHeaderDecoder();
    private final HelloDecoder hello = new HelloDecoder();
    private final HelloReplyDecoder helloReply = new HelloReplyDecoder();
    private final ProduceRequestDecoder produceRequest = new ProduceRequestDecoder();
    private final ProduceReplyDecoder produceReply = new ProduceReplyDecoder();
    private final FetchRequestDecoder fetchRequest = new FetchRequestDecoder();
    private final FetchReplyDecoder fetchReply = new FetchReplyDecoder();
    private final ConsumeRequestDecoder consumeRequest = new ConsumeRequestDecoder();
    private final ConsumeReplyDecoder consumeReply = new ConsumeReplyDecoder();
    private final MetadataRequestDecoder metadataRequest = new MetadataRequestDecoder();
    private final MetadataReplyDecoder metadataReply = new MetadataReplyDecoder();
    private final AdminRequestDecoder adminRequest = new AdminRequestDecoder();
    private final AdminReplyDecoder adminReply = new AdminReplyDecoder();
    private final InitProducerIdRequestDecoder initProducerIdRequest = new InitProducerIdRequestDecoder();
    private final InitProducerIdReplyDecoder initProducerIdReply = new InitProducerIdReplyDecoder();
    private final OffsetsRequestDecoder offsetsRequest = new OffsetsRequestDecoder();
    private final OffsetsReplyDecoder offsetsReply = new OffsetsReplyDecoder();
    private final UpdateStatesRequestDecoder updateStatesRequest = new UpdateStatesRequestDecoder();
    private final UpdateStatesReplyDecoder updateStatesReply = new UpdateStatesReplyDecoder();
    private final DescribeBrokerRequestDecoder describeBrokerRequest = new DescribeBrokerRequestDecoder();
    private final DescribeBrokerReplyDecoder describeBrokerReply = new DescribeBrokerReplyDecoder();
    private final MarkerRequestDecoder markerRequest = new MarkerRequestDecoder();
    private final ProducersRequestDecoder producersRequest = new ProducersRequestDecoder();
    private final ProducersReplyDecoder producersReply = new ProducersReplyDecoder();
    private final StorageRequestDecoder storageRequest = new StorageRequestDecoder();
    private final StorageReplyDecoder storageReply = new StorageReplyDecoder();
    private final RecordTimesRequestDecoder recordTimesRequest = new RecordTimesRequestDecoder();
    private final RecordTimesReplyDecoder recordTimesReply = new RecordTimesReplyDecoder();
    private final GroupRequestDecoder groupRequest = new GroupRequestDecoder();
    private final GroupReplyDecoder groupReply = new GroupReplyDecoder();
    private final DeleteRecordsReplyDecoder deleteRecordsReply = new DeleteRecordsReplyDecoder();
    private final DeleteRecordsRequestDecoder deleteRecordsRequest = new DeleteRecordsRequestDecoder();
    private final ConditionalProduceRequestDecoder conditionalProduceRequest = new ConditionalProduceRequestDecoder();
    private final WitnessRequestDecoder witnessRequest = new WitnessRequestDecoder();
    private final WitnessReplyDecoder witnessReply = new WitnessReplyDecoder();
    private final BarrierReplyDecoder barrierReply = new BarrierReplyDecoder();
    private final BarrierRequestDecoder barrierRequest = new BarrierRequestDecoder();
    private final LoginRequestDecoder loginRequest = new LoginRequestDecoder();
    private final LoginReplyDecoder loginReply = new LoginReplyDecoder();

    public HelloDecoder hello(DirectBuffer buffer, int index, int length) {
        MessageShape.check(HelloDecoder.TEMPLATE_ID, buffer, index, length);
        return hello.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public HelloReplyDecoder helloReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(HelloReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return helloReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ProduceRequestDecoder produceRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ProduceRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return produceRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ProduceReplyDecoder produceReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ProduceReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return produceReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public FetchRequestDecoder fetchRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(FetchRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return fetchRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public FetchReplyDecoder fetchReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(FetchReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return fetchReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ConsumeRequestDecoder consumeRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ConsumeRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return consumeRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ConsumeReplyDecoder consumeReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ConsumeReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return consumeReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public MetadataRequestDecoder metadataRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(MetadataRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return metadataRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public MetadataReplyDecoder metadataReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(MetadataReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return metadataReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public AdminRequestDecoder adminRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(AdminRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return adminRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public AdminReplyDecoder adminReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(AdminReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return adminReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public InitProducerIdRequestDecoder initProducerIdRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(InitProducerIdRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return initProducerIdRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public InitProducerIdReplyDecoder initProducerIdReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(InitProducerIdReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return initProducerIdReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public OffsetsRequestDecoder offsetsRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(OffsetsRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return offsetsRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public OffsetsReplyDecoder offsetsReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(OffsetsReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return offsetsReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public UpdateStatesRequestDecoder updateStatesRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(UpdateStatesRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return updateStatesRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public UpdateStatesReplyDecoder updateStatesReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(UpdateStatesReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return updateStatesReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public DescribeBrokerRequestDecoder describeBrokerRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(DescribeBrokerRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return describeBrokerRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public DescribeBrokerReplyDecoder describeBrokerReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(DescribeBrokerReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return describeBrokerReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public WitnessRequestDecoder witnessRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(WitnessRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return witnessRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public WitnessReplyDecoder witnessReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(WitnessReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return witnessReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public GroupRequestDecoder groupRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(GroupRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return groupRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public GroupReplyDecoder groupReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(GroupReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return groupReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ConditionalProduceRequestDecoder conditionalProduceRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ConditionalProduceRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return conditionalProduceRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public DeleteRecordsRequestDecoder deleteRecordsRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(DeleteRecordsRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return deleteRecordsRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public DeleteRecordsReplyDecoder deleteRecordsReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(DeleteRecordsReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return deleteRecordsReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public LoginReplyDecoder loginReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(LoginReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return loginReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public LoginRequestDecoder loginRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(LoginRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return loginRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public BarrierReplyDecoder barrierReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(BarrierReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return barrierReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public BarrierRequestDecoder barrierRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(BarrierRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return barrierRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public MarkerRequestDecoder markerRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(MarkerRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return markerRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ProducersRequestDecoder producersRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ProducersRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return producersRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public ProducersReplyDecoder producersReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(ProducersReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return producersReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public StorageRequestDecoder storageRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(StorageRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return storageRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public StorageReplyDecoder storageReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(StorageReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return storageReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public RecordTimesRequestDecoder recordTimesRequest(DirectBuffer buffer, int index, int length) {
        MessageShape.check(RecordTimesRequestDecoder.TEMPLATE_ID, buffer, index, length);
        return recordTimesRequest.wrapAndApplyHeader(buffer, index, messageHeader);
    }

    public RecordTimesReplyDecoder recordTimesReply(DirectBuffer buffer, int index, int length) {
        MessageShape.check(RecordTimesReplyDecoder.TEMPLATE_ID, buffer, index, length);
        return recordTimesReply.wrapAndApplyHeader(buffer, index, messageHeader);
    }
}
