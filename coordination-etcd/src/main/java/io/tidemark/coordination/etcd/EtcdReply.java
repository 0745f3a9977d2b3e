package io.tidemark.coordination.etcd;

import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * The result of one request.
 *
 * @param value the reply, or null if there is none
 * @param maybeSent whether the request may have left this process
 */
record EtcdReply<R>(Status status, @Nullable R value, boolean maybeSent) {
    /** The effect of the request on the store. */
    enum Outcome {
        OK,
        /** Not sent, or rejected before processing. A retry may succeed. */
        NOT_APPLIED,
        /** Rejected and not applied. A retry would be rejected too. */
        REJECTED,
        /** A limit was exceeded, possibly after the request was applied. Reconnecting does not help. */
        LIMIT_EXCEEDED,
        /** It may have been applied, may be applied later, or never. */
        UNKNOWN
    }

    Outcome outcome() {
        if (status.isOk() && value != null) {
            return Outcome.OK;
        }
        if (!maybeSent || EtcdErrors.isStaleToken(status)) {
            return Outcome.NOT_APPLIED;
        }
        return switch (status.getCode()) {
            case INVALID_ARGUMENT,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    PERMISSION_DENIED,
                    UNAUTHENTICATED,
                    FAILED_PRECONDITION,
                    OUT_OF_RANGE,
                    UNIMPLEMENTED -> Outcome.REJECTED;
            // etcd's quota applier returns NOSPACE after applying, and gRPC uses this code for oversized replies.
            case RESOURCE_EXHAUSTED ->
                EtcdErrors.isRejectedOnArrival(status) ? Outcome.REJECTED : Outcome.LIMIT_EXCEEDED;
            case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, ABORTED, INTERNAL, UNAVAILABLE, DATA_LOSS ->
                Outcome.UNKNOWN;
        };
    }
}
