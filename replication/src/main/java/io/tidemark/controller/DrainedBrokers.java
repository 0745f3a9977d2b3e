package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The brokers that get no new replicas. Each has a mark: the last incarnation whose data directory is excluded. A drain
 * excludes every directory. Retirement excludes only those used so far, so the id can be reused with an empty one.
 *
 * <p>Not thread-safe. Holds at most one entry per broker.
 */
public final class DrainedBrokers {
    /** The mark of a broker that is being drained. */
    public static final long DRAINING = Long.MAX_VALUE;

    /** The mark of a broker in service. */
    public static final long NONE = -1;

    private final Map<Integer, Long> marks = new TreeMap<>();

    /** Returns whether the mark changed. */
    boolean set(int broker, long mark) {
        Long before = mark == NONE ? marks.remove(broker) : marks.put(broker, mark);
        return mark != (before == null ? NONE : before);
    }

    boolean isDraining(int broker) {
        return marks.getOrDefault(broker, NONE) == DRAINING;
    }

    boolean excludes(BrokerRegistration broker) {
        return broker.storedSince() <= marks.getOrDefault(broker.broker(), NONE);
    }

    /** Returns a copy of the map without the excluded brokers. */
    Map<Integer, BrokerRegistration> without(Map<Integer, BrokerRegistration> brokers) {
        Map<Integer, BrokerRegistration> eligible = new TreeMap<>(brokers);
        eligible.values().removeIf(this::excludes);
        return eligible;
    }

    /** Lists a retired broker only while it is registered. */
    AdminResult.Drains list(Map<Integer, BrokerRegistration> brokers) {
        return new AdminResult.Drains(
                marks.keySet().stream().filter(this::isDraining).toList(),
                marks.keySet().stream()
                        .filter(broker -> !isDraining(broker) && excludes(broker, brokers))
                        .toList());
    }

    boolean excludes(int broker, Map<Integer, BrokerRegistration> brokers) {
        BrokerRegistration registration = brokers.get(broker);
        return registration == null ? isDraining(broker) : excludes(registration);
    }

    /** Rejects a request that names an excluded broker for a new replica. */
    Optional<String> rejection(
            ControllerRequest request, TopicRequestHandler topics, Map<Integer, BrokerRegistration> brokers) {
        return receivers(request, topics)
                .filter(broker -> excludes(broker, brokers))
                .findFirst()
                .map(broker -> "a drained broker gets no new replicas: broker=" + broker
                        + "; choose another one, or cancel the drain");
    }

    private static Stream<Integer> receivers(ControllerRequest request, TopicRequestHandler topics) {
        if (request instanceof CreateTopic create) {
            return create.assignment().stream().flatMap(List::stream);
        }
        if (request instanceof AddPartitions add) {
            return add.assignment().stream().flatMap(List::stream);
        }
        if (request instanceof PartitionChanges changes && changes.kind() == PartitionChanges.Kind.REASSIGN) {
            return changes.targets().stream()
                    .flatMap(target -> topics.statesOf(target).stream()
                            .flatMap(state -> target.brokers().stream().filter(broker -> !state.isReplica(broker))));
        }
        return Stream.empty();
    }
}
