package io.tidemark.controller;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Rejects topic names that the disk of a broker cannot store. One such broker decides for the cluster, because replicas
 * can move to it later. A broker counts by its latest registration, even while it is down. Not thread-safe.
 */
public final class DiskNames {
    /** Omits the brokers that can store every name. */
    private final Map<Integer, FileNames> limited = new TreeMap<>();

    /** Returns why a topic cannot be created, judging by an image, or empty if its name is usable. */
    public static Optional<String> rejection(String name, ClusterImage image, Collection<String> moreTopics) {
        DiskNames disks = new DiskNames();
        disks.update(image.brokers().values());
        return disks.rejection(name, Stream.concat(image.topics().stream().map(TopicState::name), moreTopics.stream()));
    }

    void update(Collection<BrokerRegistration> registered) {
        for (BrokerRegistration broker : registered) {
            if (broker.fileNames().ignoresCase()) {
                limited.put(broker.broker(), broker.fileNames());
            } else {
                limited.remove(broker.broker());
            }
        }
    }

    /** Returns why the name cannot be stored beside these topics, or empty if it can. */
    Optional<String> rejection(String name, Stream<String> topics) {
        List<Integer> reserving = limited.entrySet().stream()
                .filter(disk -> disk.getValue().reserves(name))
                .map(Map.Entry::getKey)
                .toList();
        if (!reserving.isEmpty()) {
            return Optional.of("Windows reserves the part of the topic name before the first dot for a device: topic="
                    + name + ", windowsBrokers=" + reserving + "; choose another name");
        }
        return collision(name, topics);
    }

    /** Returns the reason if the name would share its directories with one of these topics. */
    Optional<String> collision(String name, Stream<String> topics) {
        if (limited.isEmpty()) {
            return Optional.empty();
        }
        return topics.filter(other -> !other.equals(name) && other.equalsIgnoreCase(name))
                .findFirst()
                .map(other -> "topic name collides with a topic that differs in case only, and a broker's disk is"
                        + " case-insensitive: topic=" + name + ", existing=" + other + ", caseInsensitiveBrokers="
                        + limited.keySet() + "; choose another name, or use the existing topic");
    }

    /** Returns why the broker cannot take a replica of the topic beside those of these topics, or empty if it can. */
    static Optional<String> rejection(String name, BrokerRegistration broker, Stream<String> topicsOnBroker) {
        DiskNames disks = new DiskNames();
        disks.update(List.of(broker));
        return disks.rejection(name, topicsOnBroker)
                .map(reason -> reason.substring(0, reason.lastIndexOf(';')) + "; choose another broker");
    }
}
