package io.tidemark.pipeline;

import io.tidemark.transport.local.LocalMessage;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * A slot of one of the lane's rings. It has a small header and preallocated parts. An {@link EventType} names the parts
 * that it uses, and the other parts stay empty.
 *
 * <p>The publisher begins the event and fills one input part. The stages only read the input parts. Each result part
 * is written by one stage, for the stages after it. Any stage may {@link #fail} the event. The lane clears it after the
 * last stage.
 */
final class ReplicationEvent {
    // The input parts.
    final ProduceRequest produce = new ProduceRequest();
    final ReadRequest read = new ReadRequest();
    final OffsetsRequest offsets = new OffsetsRequest();
    final FetchReply fetchReply = new FetchReply();
    final Command command = new Command();

    // The results of the append stage.
    final AppendResult appendResult = new AppendResult();
    final StateChange stateChange = new StateChange();

    // The result of the progress stage.
    final OffsetsResult offsetsResult = new OffsetsResult();

    private EventType type = EventType.NONE;
    private @Nullable LanePartition partition;
    private @Nullable LocalMessage localRequest;
    private @Nullable InboundConnection source;
    private long correlationId;
    private ErrorCode code = ErrorCode.NONE;
    private @Nullable String message;
    private boolean isReplied;

    /** Begins an event that needs no reply. */
    void begin(EventType newType, @Nullable LanePartition target) {
        type = newType;
        partition = target;
    }

    /** Begins the event of a request. {@code target} is null if the lane does not have the partition. */
    void beginRequest(EventType newType, InboundConnection from, long id, @Nullable LanePartition target) {
        begin(newType, target);
        source = from;
        correlationId = id;
    }

    /** Stores the request of an embedded client. The lane decodes it into this event before the first stage. */
    void carry(LocalMessage request) {
        localRequest = request;
    }

    /** Sets the partition of a command, which only the append stage can look up. Null means that it is gone. */
    void resolve(@Nullable LanePartition found) {
        partition = found;
    }

    /** Sets the error unless one is already set. A null message selects the code's default. */
    void fail(ErrorCode newCode, @Nullable String newMessage) {
        if (code == ErrorCode.NONE) {
            code = newCode;
            message = newMessage;
        }
    }

    /** Makes the remaining stages ignore the event. */
    void drop() {
        type = EventType.NONE;
    }

    /** Notes that the request has its reply, or that it waits elsewhere for one. */
    void markReplied() {
        isReplied = true;
    }

    /** Makes the slot equal to a new one. */
    void clear() {
        type = EventType.NONE;
        partition = null;
        localRequest = null;
        source = null;
        correlationId = 0;
        code = ErrorCode.NONE;
        message = null;
        isReplied = false;
        produce.clear();
        read.clear();
        offsets.clear();
        fetchReply.clear();
        command.clear();
        appendResult.clear();
        stateChange.clear();
        offsetsResult.clear();
    }

    boolean hasFailed() {
        return code != ErrorCode.NONE;
    }

    EventType type() {
        return type;
    }

    @Nullable
    LanePartition partition() {
        return partition;
    }

    /** Returns null unless the request came from an embedded client. */
    @Nullable
    LocalMessage localRequest() {
        return localRequest;
    }

    /** Returns the connection to reply on, or null if the event is not a request. */
    @Nullable
    InboundConnection source() {
        return source;
    }

    long correlationId() {
        return correlationId;
    }

    ErrorCode code() {
        return code;
    }

    /** Returns the error's message for the client, or null for the code's default. */
    @Nullable
    String message() {
        return message;
    }

    boolean isReplied() {
        return isReplied;
    }
}
