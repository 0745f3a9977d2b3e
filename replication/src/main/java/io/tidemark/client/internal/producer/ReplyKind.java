package io.tidemark.client.internal.producer;

import io.tidemark.wire.ErrorCode;

/** Classifies an error code by its effect on the batch. */
enum ReplyKind {
    STORED,
    RETRY_NOT_STORED,
    RETRY_MAYBE_STORED,
    SEQUENCE,
    DENIED,
    REJECTED;

    static ReplyKind of(ErrorCode code) {
        return switch (code) {
            case NONE, DUPLICATE_SEQUENCE -> STORED;
            case UNKNOWN_TOPIC,
                    STALE_EPOCH,
                    UNKNOWN_EPOCH,
                    NOT_ENOUGH_REPLICAS,
                    CORRUPT_BATCH,
                    BACK_PRESSURE,
                    CONCURRENT_TRANSACTIONS -> RETRY_NOT_STORED;
            // INTERNAL also stands for codes that this version does not know.
            case NOT_LEADER, REQUEST_TIMED_OUT, STORAGE_ERROR, COORDINATION_LOST, BROKER_CLOSING, INTERNAL ->
                RETRY_MAYBE_STORED;
            case OUT_OF_ORDER_SEQUENCE, UNKNOWN_PRODUCER, STALE_PRODUCER_EPOCH -> SEQUENCE;
            case AUTHORIZATION_FAILED -> DENIED;
            default -> REJECTED;
        };
    }
}
