package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.Backoff;
import io.tidemark.conductor.cluster.BrokerLink;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Sends partition states to the other registered brokers for one term. Nothing is queued for an absent broker, which
 * gets a full update when it returns.
 */
final class StatePublisher {
    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long RETRY_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    private final BrokerLink.Context context;
    private final RandomGenerator random;
    private final Map<Integer, BrokerLink> links = new HashMap<>();

    StatePublisher(BrokerLink.Context context, RandomGenerator random) {
        this.context = context;
        this.random = random;
    }

    /** Opens links to new incarnations and closes those to old ones. */
    void onBrokers(Map<Integer, BrokerRegistration> registered, long nowNs) {
        links.values().removeIf(link -> {
            boolean isGone =
                    !link.broker().isSameProcess(registered.get(link.broker().broker()));
            if (isGone) {
                link.close();
            }
            return isGone;
        });
        for (BrokerRegistration broker : registered.values()) {
            if (broker.broker() != context.brokerId()) {
                links.computeIfAbsent(
                        broker.broker(),
                        id -> new BrokerLink(context, broker, new Backoff(RETRY_MIN_NS, RETRY_MAX_NS, random), nowNs));
            }
        }
    }

    void publish(PartitionId id) {
        links.values().forEach(link -> link.publish(id));
    }

    void publishDeletion(UUID topicId) {
        links.values().forEach(link -> link.publishDeletion(topicId));
    }

    void askLogEnd(PartitionId id, int broker) {
        BrokerLink link = links.get(broker);
        if (link != null) {
            link.askLogEnd(id);
        }
    }

    void askSuccessors(PartitionId id, int leader) {
        BrokerLink link = links.get(leader);
        if (link != null) {
            link.askSuccessors(id);
        }
    }

    int tick(long nowNs) {
        int count = 0;
        for (BrokerLink link : links.values()) {
            count += link.tick(nowNs);
        }
        return count;
    }

    void close() {
        links.values().forEach(BrokerLink::close);
        links.clear();
    }
}
