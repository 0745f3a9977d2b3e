package io.tidemark.broker;

import java.util.List;
import java.util.Objects;

/**
 * An immutable snapshot of what a broker's probes report.
 *
 * @param isHealthy whether the broker is {@code RUNNING} with working watches on the coordination store, or continues
 *     to serve during an outage of that store. It must not have begun to close, nor have an expired TLS certificate;
 *     {@code /health} reports this
 * @param isReady whether the broker is healthy and has caught up since its start, so that a rolling restart may stop
 *     the next broker; {@code /ready} reports this
 * @param reason why the broker is not healthy or not ready, or else what it has skipped; the wording may change between
 *     releases
 * @param unwritableTopics up to ten topics that have a partition that rejects writes with acks ALL. They make the
 *     broker neither unhealthy nor unready; {@code reason} has their number and says what to do
 */
public record BrokerHealth(boolean isHealthy, boolean isReady, String reason, List<String> unwritableTopics) {
    /**
     * Creates a snapshot.
     *
     * @param isHealthy whether the broker is healthy
     * @param isReady whether the broker is ready
     * @param reason the explanation
     * @param unwritableTopics the topics that reject writes
     */
    public BrokerHealth {
        Objects.requireNonNull(reason, "reason");
        unwritableTopics = List.copyOf(unwritableTopics);
    }

    /**
     * Creates a snapshot in which no topic rejects writes.
     *
     * @param isHealthy whether the broker is healthy
     * @param isReady whether the broker is ready
     * @param reason the explanation
     */
    public BrokerHealth(boolean isHealthy, boolean isReady, String reason) {
        this(isHealthy, isReady, reason, List.of());
    }
}
