package io.tidemark.pipeline.event;

import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.state.LanePartition;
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
public final class ReplicationEvent {
    // The input parts.
    public final ProduceRequest produce = new ProduceRequest();
    public final ReadRequest read = new ReadRequest();
    public final OffsetsRequest offsets = new OffsetsRequest();
    public final FetchReply fetchReply = new FetchReply();
    public final Command command = new Command();

    // The results of the append stage.
    public final AppendResult appendResult = new AppendResult();
    public final StateChange stateChange = new StateChange();

    // The result of the progress stage.
    public final OffsetsResult offsetsResult = new OffsetsResult();

    private EventType type = EventType.NONE;
    private @Nullable LanePartition partition;
    private @Nullable LocalMessage localRequest;
    private @Nullable InboundConnection source;
    private long correlationId;
    private ErrorCode code = ErrorCode.NONE;
    private @Nullable String message;
    private boolean isReplied;

    /** Begins an event that needs no reply. */
    public void begin(EventType newType, @Nullable LanePartition target) {
        type = newType;
        partition = target;
    }

    /** Begins the event of a request. {@code target} is null if the lane does not have the partition. */
    public void beginRequest(EventType newType, InboundConnection from, long id, @Nullable LanePartition target) {
        begin(newType, target);
        source = from;
        correlationId = id;
    }

    /** Stores the request of an embedded client. The lane decodes it into this event before the first stage. */
    public void carry(LocalMessage request) {
        localRequest = request;
    }

    /** Sets the partition of a command, which only the append stage can look up. Null means that it is gone. */
    public void resolve(@Nullable LanePartition found) {
        partition = found;
    }

    /** Sets the error unless one is already set. A null message selects the code's default. */
    public void fail(ErrorCode newCode, @Nullable String newMessage) {
        if (code == ErrorCode.NONE) {
            code = newCode;
            message = newMessage;
        }
    }

    /** Makes the remaining stages ignore the event. */
    public void drop() {
        type = EventType.NONE;
    }

    /** Notes that the request has its reply, or that it waits elsewhere for one. */
    public void markReplied() {
        isReplied = true;
    }

    /** Makes the slot equal to a new one. */
    public void clear() {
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

    public boolean hasFailed() {
        return code != ErrorCode.NONE;
    }

    public EventType type() {
        return type;
    }

    public @Nullable LanePartition partition() {
        return partition;
    }

    /** Returns null unless the request came from an embedded client. */
    public @Nullable LocalMessage localRequest() {
        return localRequest;
    }

    /** Returns the connection to reply on, or null if the event is not a request. */
    public @Nullable InboundConnection source() {
        return source;
    }

    public long correlationId() {
        return correlationId;
    }

    public ErrorCode code() {
        return code;
    }

    /** Returns the error's message for the client, or null for the code's default. */
    public @Nullable String message() {
        return message;
    }

    public boolean isReplied() {
        return isReplied;
    }
}
