package io.tidemark.broker;

import java.util.Objects;

/**
 * An immutable snapshot of what a broker's probes report.
 *
 * @param isHealthy whether the broker is {@code RUNNING}, has not begun to close, and has working watches on the
 *     coordination store and no expired TLS certificate; {@code /health} reports this
 * @param isReady whether the broker is healthy and has caught up since its start, so that a rolling restart may stop
 *     the next broker; {@code /ready} reports this
 * @param reason why the broker is not healthy or not ready, or else what it has skipped; the wording may change between
 *     releases
 */
public record BrokerHealth(boolean isHealthy, boolean isReady, String reason) {
    /**
     * Creates a snapshot.
     *
     * @param isHealthy whether the broker is healthy
     * @param isReady whether the broker is ready
     * @param reason the explanation
     */
    public BrokerHealth {
        Objects.requireNonNull(reason, "reason");
    }
}
