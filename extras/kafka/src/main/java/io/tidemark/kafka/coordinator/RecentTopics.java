package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.metadata.image.TopicState;
import java.util.List;

/**
 * The topics that patterns are matched against. A group stores each distinct list of matches, so its members should
 * see only a few versions while many topics are being created. Listener thread only.
 */
final class RecentTopics {
    private static final int VERSIONS_PER_HEARTBEAT = 4;

    private final BrokerView broker;
    private List<TopicState> topics = List.of();
    private long expiresAtNs;

    RecentTopics(BrokerView broker) {
        this.broker = broker;
        expiresAtNs = broker.nowNs();
    }

    void expire() {
        expiresAtNs = broker.nowNs();
    }

    List<TopicState> get() {
        if (broker.nowNs() - expiresAtNs >= 0) {
            topics = List.copyOf(broker.image().topics());
            expiresAtNs = broker.nowNs()
                    + broker.config().groupConsumerHeartbeatInterval().toNanos() / VERSIONS_PER_HEARTBEAT;
        }
        return topics;
    }
}
