package io.tidemark.controller;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Validation, defaults and error messages for new topics and partitions.
 *
 * <p>Names must be valid directory names and keys on every platform and back end. Every replica needs a running broker.
 * Without a replication factor, a partition starts on the brokers that are running, and {@link ReplicaGrowth} adds the
 * rest. A manual assignment must give each partition the same number of distinct brokers.
 */
public final class TopicCreation {
    public static final int NAME_LENGTH_MAX = 249;
    /** Keeps a topic's metadata well within one message. */
    public static final int PARTITIONS_MAX = 10_000;

    public static final int PARTITIONS_DEFAULT = 3;
    public static final int MIN_ISR_DEFAULT = 2;
    public static final Durability DURABILITY_DEFAULT = Durability.FSYNCED;

    private TopicCreation() {}

    /** Returns why the topic cannot be created, or empty if it can. */
    public static Optional<String> rejection(CreateTopic request, List<BrokerRegistration> running) {
        return mistake(request).or(() -> missingBrokers(request, running));
    }

    /** Returns why the partitions cannot be added to a topic with its current factor, or empty if they can. */
    public static Optional<String> rejection(
            AddPartitions request, TopicState topic, List<BrokerRegistration> running) {
        return mistake(request, topic, running.size()).or(() -> missingBrokers(request, topic, running));
    }

    /** Returns a reason for rejection that no further broker would remove. */
    static Optional<String> mistake(CreateTopic request) {
        String topic = request.name();
        Optional<String> name = nameRejection(topic);
        if (name.isPresent()) {
            return name;
        }
        int partitions = partitions(request);
        if (partitions < 1 || partitions > PARTITIONS_MAX) {
            return Optional.of("invalid number of partitions: topic=" + topic + ", partitions=" + partitions
                    + "; choose 1 to " + PARTITIONS_MAX);
        }
        int replicationFactor = replicationFactor(request, GrowthScope.REPLICAS);
        if (replicationFactor < 1) {
            return Optional.of("invalid replication factor: topic=" + topic + ", replicationFactor=" + replicationFactor
                    + "; choose 1 or more");
        }
        if (orDefault(request.minIsr(), MIN_ISR_DEFAULT) < 1) {
            return Optional.of("invalid minimum of in-sync replicas: topic=" + topic + ", minIsr=" + request.minIsr()
                    + "; choose 1 or more");
        }
        return request.assignment().isEmpty()
                ? Optional.empty()
                : assignmentMistake(topic, request.assignment(), 0, partitions, replicationFactor);
    }

    static Optional<String> mistake(AddPartitions request, TopicState topic, int running) {
        int present = topic.partitions();
        if (request.partitions() < present) {
            return Optional.of("partitions cannot be removed: topic=" + topic.name() + ", partitions=" + present
                    + ", wanted=" + request.partitions() + "; their records would be lost, and keys would move to"
                    + " other partitions; create another topic and copy the records");
        }
        if (request.partitions() > PARTITIONS_MAX) {
            return Optional.of("invalid number of partitions: topic=" + topic.name() + ", partitions="
                    + request.partitions() + "; choose at most " + PARTITIONS_MAX);
        }
        if (request.assignment().isEmpty()) {
            return Optional.empty();
        }
        // A topic that grows also takes as many replicas as the running brokers allow.
        int given = request.assignment().get(0).size();
        int placed = replicasOfAdded(topic, running);
        int factor = Math.max(
                Math.min(placed, topic.replicationFactor()),
                Math.min(given, Math.max(placed, topic.replicationFactor())));
        return assignmentMistake(topic.name(), request.assignment(), present, request.partitions() - present, factor);
    }

    /** Returns which brokers a request without a mistake still needs, or empty if all are running. */
    public static Optional<String> missingBrokers(CreateTopic request, List<BrokerRegistration> running) {
        return missingBrokers(
                request.name(), request.assignment(), 0, replicationFactor(request, running.size()), running);
    }

    /** Returns which brokers a request without a mistake still needs, or empty if all are running. */
    public static Optional<String> missingBrokers(
            AddPartitions request, TopicState topic, List<BrokerRegistration> running) {
        return missingBrokers(
                topic.name(),
                request.assignment(),
                topic.partitions(),
                replicasOfAdded(topic, running.size()),
                running);
    }

    private static Optional<String> missingBrokers(
            String topic,
            List<List<Integer>> assignment,
            int firstPartition,
            int replicas,
            List<BrokerRegistration> running) {
        List<Integer> ids = ids(running);
        for (int i = 0; i < assignment.size(); i++) {
            if (!ids.containsAll(assignment.get(i))) {
                return Optional.of("the assignment names a broker that is not running: "
                        + where(topic, firstPartition + i, assignment.get(i)) + ", runningBrokers=" + ids
                        + "; start it, or choose running ones");
            }
        }
        return replicas > running.size() ? Optional.of(tooFewBrokers(topic, replicas, running)) : Optional.empty();
    }

    /** Returns whether the request leaves the number of replicas to the controller. */
    static boolean grows(CreateTopic request) {
        return request.assignment().isEmpty() && isDefault(request.replicationFactor());
    }

    /** Returns the number of replicas with which a partition is added to a topic with its current factor. */
    static int replicasOfAdded(TopicState topic, int running) {
        return topic.grows() && topic.replicationFactor() <= GrowthScope.REPLICAS
                ? initialReplicas(running)
                : topic.replicationFactor();
    }

    static int initialReplicas(int running) {
        return Math.max(1, Math.min(running, GrowthScope.REPLICAS));
    }

    /** Fills in the defaults of a validated request, given the number of running brokers. */
    public static TopicState topic(CreateTopic request, UUID topicId, int running) {
        return new TopicState(
                        request.name(),
                        topicId,
                        partitions(request),
                        replicationFactor(request, running),
                        orDefault(request.minIsr(), MIN_ISR_DEFAULT),
                        request.durability())
                .configured(request.config());
    }

    /**
     * Parses the setting {@code durability}. An empty text gives the default.
     *
     * @throws IllegalArgumentException if the text names no durability
     */
    public static Durability durability(String topic, String text) {
        if (text.isEmpty()) {
            return DURABILITY_DEFAULT;
        }
        return Durability.named(text)
                .orElseThrow(() -> new IllegalArgumentException("unknown durability: topic=" + topic + ", durability="
                        + text + "; expected one of " + Durability.NAMES));
    }

    static String existsMessage(String name) {
        return "topic exists: topic=" + name + "; choose another name, or use the existing topic";
    }

    static String unknownMessage(String name) {
        return "unknown topic: topic=" + name + "; check its name";
    }

    static String enoughMessage(TopicState topic) {
        return "the topic already has this many partitions: topic=" + topic.name() + ", partitions="
                + topic.partitions() + "; specify the new total, which must be more than " + topic.partitions();
    }

    static String busyMessage(String name) {
        return "another change of the topic is in progress: topic=" + name + "; try again when it is done";
    }

    private static Optional<String> assignmentMistake(
            String topic, List<List<Integer>> assignment, int firstPartition, int partitions, int replicationFactor) {
        if (assignment.size() != partitions) {
            return Optional.of("the assignment has the wrong number of partitions: topic=" + topic + ", assigned="
                    + assignment.size() + ", wanted=" + partitions + "; give brokers for each new partition");
        }
        for (int i = 0; i < assignment.size(); i++) {
            List<Integer> replicas = assignment.get(i);
            String where = where(topic, firstPartition + i, replicas);
            if (replicas.size() != replicationFactor) {
                return Optional.of("the assignment does not give each partition the same number of replicas: " + where
                        + ", replicationFactor=" + replicationFactor + "; name " + replicationFactor + " brokers");
            }
            if (new HashSet<>(replicas).size() != replicas.size()) {
                return Optional.of("the assignment names a broker twice: " + where + "; name different ones");
            }
            if (replicas.stream().anyMatch(broker -> broker < 0)) {
                return Optional.of("the assignment names a negative broker id: " + where + "; choose running brokers");
            }
        }
        return Optional.empty();
    }

    private static String where(String topic, int partition, List<Integer> replicas) {
        return "topic=" + topic + ", partition=" + partition + ", brokers=" + replicas;
    }

    private static List<Integer> ids(List<BrokerRegistration> running) {
        return running.stream().map(BrokerRegistration::broker).sorted().toList();
    }

    private static String tooFewBrokers(String name, int replicationFactor, List<BrokerRegistration> running) {
        List<Integer> ids = ids(running);
        int missing = replicationFactor - running.size();
        String advice = "start " + missing + " more " + (missing == 1 ? "broker" : "brokers")
                + (running.isEmpty() ? "" : ", or create the topic with replicationFactor<=" + running.size());
        return "too few brokers for the replication factor: topic=" + name + ", replicationFactor=" + replicationFactor
                + ", runningBrokers=" + ids + "; " + advice;
    }

    public static Optional<String> nameRejection(String name) {
        if (name.isEmpty()) {
            return Optional.of("invalid topic name: topic='' is empty; choose 1 to " + NAME_LENGTH_MAX
                    + " letters, digits, '.', '_' or '-'");
        }
        if (name.length() > NAME_LENGTH_MAX) {
            return Optional.of("invalid topic name: length=" + name.length() + ", topic=" + name.substring(0, 40)
                    + "...; choose at most " + NAME_LENGTH_MAX + " characters");
        }
        if (name.equals(".") || name.equals("..")) {
            return Optional.of("invalid topic name: topic=" + name + "; '.' and '..' are reserved directory names");
        }
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            boolean letterOrDigit = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            if (!letterOrDigit && c != '.' && c != '_' && c != '-') {
                return Optional.of("invalid topic name: topic=" + name + ", position=" + i + ", character="
                        + String.format("U+%04X", (int) c) + "; use letters a-z and A-Z, digits, '.', '_' and '-'");
            }
        }
        return Optional.empty();
    }

    private static int partitions(CreateTopic request) {
        return orDefault(
                request.partitions(),
                request.assignment().isEmpty()
                        ? PARTITIONS_DEFAULT
                        : request.assignment().size());
    }

    private static int replicationFactor(CreateTopic request, int running) {
        return orDefault(
                request.replicationFactor(),
                request.assignment().isEmpty()
                        ? initialReplicas(running)
                        : request.assignment().get(0).size());
    }

    private static int orDefault(int wanted, int byDefault) {
        return isDefault(wanted) ? byDefault : wanted;
    }

    private static boolean isDefault(int wanted) {
        return wanted == 0 || wanted == CreateTopic.DEFAULT;
    }
}
