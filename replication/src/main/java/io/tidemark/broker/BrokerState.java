package io.tidemark.broker;

import java.util.Objects;
import java.util.Optional;

/**
 * An immutable snapshot of a broker's state.
 *
 * @param status the stage of the broker's lifecycle
 * @param reason why the broker is in this state, for logs and health pages; the wording may change between releases
 * @param cause the first failure; present when the status is {@code FAILED}, and when it is {@code CLOSED} after a
 *     failure
 */
public record BrokerState(Status status, String reason, Optional<Throwable> cause) {
    /** The stages of a broker's lifecycle. */
    public enum Status {
        /** The broker is recovering its logs and registering. Only a listener given at the start sees this. */
        STARTING,
        /** The broker is registered and serves requests. */
        RUNNING,
        /** The broker has lost its registration. It returns to {@link #RUNNING} as soon as it can register again. */
        FENCED,
        /** The broker has stopped serving permanently. Close it to release its resources, then start a new one. */
        FAILED,
        /** The broker was closed or aborted, or its start failed. No state follows. */
        CLOSED
    }

    /**
     * Creates a snapshot.
     *
     * @param status the stage of the broker's lifecycle
     * @param reason why the broker is in this state
     * @param cause the first failure, if any
     */
    public BrokerState {
        Objects.requireNonNull(status, "status");
        Objects.requireNonNull(reason, "reason");
        Objects.requireNonNull(cause, "cause");
    }

    /** Returns whether the status is {@code RUNNING}. For a probe, use {@link Broker#health}. */
    public boolean isRunning() {
        return status == Status.RUNNING;
    }
}
