package io.tidemark.kafka.admin;

import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.wire.AdminReply;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The result for one item of an admin request. */
record AdminOutcome(Errors error, @Nullable String message) {
    static final AdminOutcome OK = new AdminOutcome(Errors.NONE, null);

    /** Messages quote the request, and must fit in one of Kafka's strings. */
    private static final int MESSAGE_LENGTH_MAX = 1000;

    AdminOutcome {
        if (error == Errors.NONE) {
            message = null;
        } else if (message != null && message.length() > MESSAGE_LENGTH_MAX) {
            message = message.substring(0, MESSAGE_LENGTH_MAX) + "...";
        }
    }

    static AdminOutcome of(AdminReply reply) {
        return new AdminOutcome(KafkaErrors.ofAdmin(reply.code()), reply.message());
    }

    /** Runs checks that may throw a {@link Rejection}. */
    static AdminOutcome ofChecks(Runnable checks) {
        try {
            checks.run();
            return OK;
        } catch (Rejection rejection) {
            return rejection.outcome();
        }
    }

    boolean isOk() {
        return error == Errors.NONE;
    }

    short code() {
        return error.code();
    }

    /** Fails one item, without affecting the others in its request. */
    static final class Rejection extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final Errors error;

        Rejection(Errors error, @Nullable String message) {
            super(message, null, false, false);
            this.error = error;
        }

        AdminOutcome outcome() {
            return new AdminOutcome(error, getMessage());
        }
    }
}
