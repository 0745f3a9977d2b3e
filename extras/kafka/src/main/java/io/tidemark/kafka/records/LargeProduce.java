package io.tidemark.kafka.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.kafka.call.GatheredReply;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.Api;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.WireFormatException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Produce request that arrives in parts, because it is too large for a frame. Each partition is handled as a
 * request of its own as soon as its batch is complete, so the usual back pressure applies, and at most one batch is
 * held. A batch above its topic's limit is discarded unread.
 */
public final class LargeProduce {
    private static final int FIRST_VERSION = 3;
    private static final int FIRST_FLEXIBLE = 9;
    private static final int DISCARDED_PART_BYTES = 256 * 1024;

    /** The header, or a topic's name, with their tagged fields. */
    private static final int FIELDS_BYTES_MAX = 256 * 1024;

    private static final int ENTRIES_MAX = 32_768;
    private static final int ENTRY_BYTES = 256;

    /** Starts a call that is complete after the earlier ones of the connection. */
    public interface Calls {
        KafkaCall start(RequestHeaderData header);
    }

    private enum Step {
        HEADER,
        TOPIC,
        PARTITION,
        RECORDS,
        PARTITION_END,
        TOPIC_END,
        END
    }

    /** Stands for a batch that was not read. */
    private record Discarded(int sizeInBytes) implements BaseRecords {
        @Override
        public RecordsSend<? extends BaseRecords> toSend() {
            throw new UnsupportedOperationException("the records were discarded");
        }
    }

    private final ProduceHandler handler;
    private final Calls calls;
    private final RequestHeaderData header = new RequestHeaderData();
    private final ProduceResponseData response = new ProduceResponseData();
    private final GatheredReply gathered = new GatheredReply(this::reply);
    private ByteBuffer unread = ByteBuffer.allocate(0);
    private Step step = Step.HEADER;
    private @Nullable KafkaCall last;
    private boolean isFlexible;
    private boolean isUnpipelined;
    private @Nullable String transactionalId;
    private short acks;
    private int timeoutMs;
    private int topicsLeft;
    private String topic = "";
    private int partitionsLeft;
    private int partition;
    private int recordsBytes;
    private int discardedLeft;
    private int entries;
    private long resultBytes;

    public LargeProduce(ProduceHandler handler, Calls calls) {
        this.handler = handler;
        this.calls = calls;
    }

    /** Returns the heap that it holds between parts. */
    public long heapBytes() {
        return unread.capacity() + resultBytes;
    }

    /** Returns the size that the next part should have. */
    public int nextPartBytes() {
        if (step != Step.RECORDS) {
            return 0;
        }
        return discardedLeft > 0 ? Math.min(discardedLeft, DISCARDED_PART_BYTES) : recordsBytes - unread.remaining();
    }

    /** Handles what the part completes, and keeps the rest. The part is valid only during the call. */
    public void onPart(ByteBuffer part, boolean isLast) {
        ByteBuffer in = unread.hasRemaining()
                ? ByteBuffer.allocate(unread.remaining() + part.remaining())
                        .put(unread)
                        .put(part)
                        .flip()
                : part;
        int position = in.position();
        try {
            while (step != Step.END) {
                step = next(in);
                position = in.position();
            }
        } catch (BufferUnderflowException incomplete) {
            position = step == Step.RECORDS ? in.position() : position;
            if (isLast || (step != Step.RECORDS && in.limit() - position > FIELDS_BYTES_MAX)) {
                throw new WireFormatException("cannot decode ProduceRequestData: a field is incomplete or too long");
            }
        }
        in.position(step == Step.END ? in.limit() : position);
        unread = ByteBuffer.allocate(in.remaining()).put(in).flip();
        if (isLast && acks != 0) {
            last = calls.start(header);
            gathered.done();
        }
    }

    /** A step changes what later ones need only after its last read, so that it can be repeated with more bytes. */
    private Step next(ByteBuffer in) {
        switch (step) {
            case HEADER -> readHeader(in);
            case TOPIC -> {
                topic = Objects.requireNonNullElse(string(in, isFlexible), "");
                partitionsLeft = length(in);
                isUnpipelined |= ProduceHandler.isUnpipelined(header.requestApiVersion(), topicsLeft, partitionsLeft);
                topicsLeft--;
                count(2L * topic.length());
                return partitionsLeft > 0 ? Step.PARTITION : Step.TOPIC_END;
            }
            case PARTITION -> {
                partition = in.getInt();
                recordsBytes = Math.max(0, length(in));
                discardedLeft = recordsBytes > handler.bytesMax(topic) ? recordsBytes : 0;
                partitionsLeft--;
                return Step.RECORDS;
            }
            case RECORDS -> {
                handle(readRecords(in));
                return Step.PARTITION_END;
            }
            case PARTITION_END -> {
                skipTaggedFields(in);
                return partitionsLeft > 0 ? Step.PARTITION : Step.TOPIC_END;
            }
            case TOPIC_END, END -> skipTaggedFields(in);
        }
        return topicsLeft > 0 ? Step.TOPIC : Step.END;
    }

    private void readHeader(ByteBuffer in) {
        header.setRequestApiKey(in.getShort())
                .setRequestApiVersion(in.getShort())
                .setCorrelationId(in.getInt());
        short version = header.requestApiVersion();
        if (header.requestApiKey() != Api.PRODUCE.key()
                || version < FIRST_VERSION
                || version > ProduceHandler.VERSION_MAX) {
            throw new WireFormatException("request size out of range: apiKey=" + header.requestApiKey() + ", version="
                    + version + "; only a Produce request may exceed " + FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT
                    + " bytes");
        }
        isFlexible = version >= FIRST_FLEXIBLE;
        header.setClientId(string(in, false));
        skipTaggedFields(in);
        transactionalId = string(in, isFlexible);
        acks = in.getShort();
        timeoutMs = in.getInt();
        topicsLeft = length(in);
    }

    private BaseRecords readRecords(ByteBuffer in) {
        if (discardedLeft == 0) {
            return MemoryRecords.readableRecords(take(in, recordsBytes));
        }
        discardedLeft -= take(in, Math.min(discardedLeft, in.remaining())).remaining();
        if (discardedLeft > 0) {
            throw new BufferUnderflowException();
        }
        return new Discarded(recordsBytes);
    }

    private void handle(BaseRecords records) {
        count(0);
        ProduceRequestData request = new ProduceRequestData()
                .setTransactionalId(transactionalId)
                .setAcks(acks)
                .setTimeoutMs(timeoutMs);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(
                                new PartitionProduceData().setIndex(partition).setRecords(records))));
        KafkaCall call = calls.start(header);
        gathered.add();
        handler.handle(request, call, isUnpipelined, part -> {
            merge(part.responses().iterator().next());
            call.noReply();
            gathered.done();
        });
    }

    private void merge(TopicProduceResponse part) {
        if (response.responses().find(part.name(), part.topicId()) == null) {
            response.responses().add(new TopicProduceResponse().setName(part.name()));
        }
        PartitionProduceResponse result = part.partitionResponses().get(0);
        response.responses()
                .find(part.name(), part.topicId())
                .partitionResponses()
                .add(result);
        resultBytes += (long) ENTRY_BYTES * (result.recordErrors().size() + (result.errorCode() == 0 ? 0 : 1));
    }

    private void reply() {
        Objects.requireNonNull(last).reply(response);
    }

    private void count(long bytes) {
        resultBytes += ENTRY_BYTES + bytes;
        if (++entries > ENTRIES_MAX) {
            throw new WireFormatException("too many fields: partitions=" + entries + "; send smaller requests");
        }
    }

    /** Returns the length of an array or of bytes, which is -1 for null. */
    private int length(ByteBuffer in) {
        return isFlexible ? ByteUtils.readUnsignedVarint(in) - 1 : in.getInt();
    }

    private @Nullable String string(ByteBuffer in, boolean isCompact) {
        int length = isCompact ? length(in) : in.getShort();
        return length < 0 ? null : UTF_8.decode(take(in, length)).toString();
    }

    private void skipTaggedFields(ByteBuffer in) {
        for (int left = isFlexible ? ByteUtils.readUnsignedVarint(in) : 0; left > 0; left--) {
            ByteUtils.readUnsignedVarint(in);
            take(in, ByteUtils.readUnsignedVarint(in));
        }
    }

    private static ByteBuffer take(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        ByteBuffer taken = in.slice(in.position(), length);
        in.position(in.position() + length);
        return taken;
    }
}
