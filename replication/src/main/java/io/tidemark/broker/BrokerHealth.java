package io.tidemark.broker;

import java.util.Objects;

/**
 * An immutable snapshot of what a broker's probes report.
 *
 * @param isHealthy whether the broker is {@code RUNNING} with working watches on the coordination store, or continues
 *     to serve during an outage of that store. It must not have begun to close, nor have an expired TLS certificate or
 *     a full disk; {@code /health} reports this
 * @param isReady whether the broker is healthy, apart from a full disk, and has caught up since its start, so that a
 *     rolling restart may stop the next broker; {@code /ready} reports this
 * @param reason why the broker is not healthy or not ready, or else what it has skipped. It also names a nearly full
 *     disk, and up to ten topics that reject writes with acks ALL, which make the broker neither unhealthy nor unready.
 *     The wording may change between releases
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
