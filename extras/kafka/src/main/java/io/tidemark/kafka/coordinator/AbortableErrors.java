package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.wire.ErrorCode;
import org.apache.kafka.common.protocol.Errors;

/**
 * Tells a Kafka producer that its transaction has failed although no newer producer exists (R35). Which error lets a
 * client abort and continue depends on the request and its version.
 */
public final class AbortableErrors {
    private static final int ABORTABLE_SINCE = 4;

    /** Kafka Streams puts this in the client id of each producer. */
    private static final String STREAMS_CLIENT = "-StreamThread-";

    private AbortableErrors() {}

    /**
     * Returns the error for a request of a transaction.
     *
     * @param otherwise the error for a code that has another cause
     */
    public static Errors of(ErrorCode code, KafkaCall call, Errors otherwise) {
        boolean needsInit = code == ErrorCode.UNKNOWN_PRODUCER;
        if (!needsInit && code != ErrorCode.TRANSACTION_ABORTED) {
            return otherwise;
        }
        if (call.clientId().contains(STREAMS_CLIENT)) {
            // Streams replaces a fenced producer, and stops after any other error.
            return Errors.INVALID_PRODUCER_EPOCH;
        }
        boolean knowsAbortable = call.version() >= ABORTABLE_SINCE;
        return switch (call.api()) {
            // librdkafka takes INVALID_PRODUCER_EPOCH as fatal.
            case PRODUCE -> Errors.INVALID_TXN_STATE;
            case TXN_OFFSET_COMMIT -> knowsAbortable ? Errors.TRANSACTION_ABORTABLE : Errors.ILLEGAL_GENERATION;
            // After UNKNOWN_PRODUCER_ID, a client's abort also sends an InitProducerId.
            case END_TXN -> knowsAbortable && !needsInit ? Errors.TRANSACTION_ABORTABLE : Errors.UNKNOWN_PRODUCER_ID;
            // Nothing was added to the aborted transaction. The write or commit that follows gets the error.
            case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN -> needsInit ? Errors.UNKNOWN_PRODUCER_ID : Errors.NONE;
            default -> otherwise;
        };
    }
}
