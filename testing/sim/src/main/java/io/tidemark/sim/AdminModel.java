package io.tidemark.sim;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.coordination.Entry;
import io.tidemark.pipeline.LaneView.ReplicaView;
import io.tidemark.wire.GroupsTopic;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Models the topics under random admin requests. Checks the store after every change (C-03, C-04), and the brokers'
 * replicas once the cluster has converged (L-07, L-08, L-09, L-10).
 */
final class AdminModel {
    private static final String TOPICS = "/brokers/topics/";
    private static final String TOPIC = "/topic";
    private static final String TOMBSTONES = "/brokers/tombstones/";

    private final Sometimes sometimes;
    private final Map<String, SeenTopic> topics = new TreeMap<>();
    /** The latest topic id of every name ever used. */
    private final Map<String, String> lastIds = new TreeMap<>();
    /** Partition states by topic id and partition. */
    private final Map<String, Map<Integer, SeenRecord>> records = new TreeMap<>();

    private @Nullable UUID loadedId;
    private final Set<String> deleted = new HashSet<>();
    private final Set<String> touched = new HashSet<>();

    private final List<PendingRequest> pendingRequests = new ArrayList<>();

    private record PendingRequest(SteppedClient client, CompletableFuture<?> reply) {}

    AdminModel(Sometimes sometimes) {
        this.sometimes = sometimes;
    }

    private record SeenTopic(
            String id, int partitions, int minIsr, boolean needsHalf, boolean grows, BigInteger fixed) {}

    boolean exists(String name) {
        return topics.containsKey(name);
    }

    UUID idOf(String name) {
        SeenTopic topic = topics.get(name);
        if (topic == null) {
            throw new IllegalStateException("the topic does not exist: topic=" + name);
        }
        return UUID.fromString(topic.id);
    }

    /** Returns the id of the topic under load, or null if it does not exist. Called in every step. */
    @Nullable
    UUID loadedId() {
        return loadedId;
    }

    private void updateLoaded() {
        SeenTopic topic = topics.get(SimClient.TOPIC);
        loadedId = topic == null ? null : UUID.fromString(topic.id);
    }

    int partitions(String name) {
        SeenTopic topic = topics.get(name);
        return topic == null ? 0 : topic.partitions;
    }

    /** Records a stored value. If {@code rules} is set, also checks it as a partition state. */
    void put(String path, String text, Map<Integer, SeenBroker> registered, boolean rules) {
        if (path.startsWith(TOMBSTONES)) {
            if (deleted.add(path.substring(TOMBSTONES.length()))) {
                sometimes.reached("topic deleted");
            }
        } else if (path.endsWith("/state")) {
            String[] parts = path.substring(TOPICS.length()).split("/", -1);
            onRecord(parts[1], Integer.parseInt(parts[3]), SeenRecord.parse(text), registered, rules);
        } else if (path.startsWith(TOPICS) && path.endsWith(TOPIC)) {
            onTopic(nameOfKey(path), Json.object(text));
        }
    }

    /** Starts again from a repaired store, which lacks the changes that no broker had seen. */
    void reload(Map<String, Entry> entries) {
        topics.clear();
        records.clear();
        deleted.clear();
        entries.forEach((path, entry) -> put(path, entry.valueText(), Map.of(), true));
        updateLoaded();
        settle();
    }

    Stream<String> deletedIds() {
        return deleted.stream();
    }

    void gone(String path) {
        if (path.endsWith("/state")) {
            String[] parts = path.substring(TOPICS.length()).split("/", -1);
            Map<Integer, SeenRecord> left = records.get(parts[1]);
            if (left != null) {
                left.remove(Integer.parseInt(parts[3]));
            }
        } else if (path.startsWith(TOPICS) && path.endsWith(TOPIC)) {
            topics.remove(nameOfKey(path));
            updateLoaded();
        }
    }

    private static String nameOfKey(String path) {
        return path.substring(TOPICS.length(), path.length() - TOPIC.length());
    }

    private void onTopic(String name, Map<String, Object> object) {
        SeenTopic before = topics.get(name);
        if (object.get("deletedTopicId") instanceof String id) {
            if (before != null && !before.id.equals(id)) {
                throw new SimViolation("C-03", "another topic was deleted: name=" + name + ", existingId=" + before.id);
            }
            topics.remove(name);
        } else {
            SeenTopic next = new SeenTopic(
                    Json.text(object, "topicId"),
                    (int) Json.number(object, "partitions"),
                    (int) Json.number(object, "minIsr"),
                    Json.text(object, "durability").equals("FSYNCED")
                            && object.get("config2") instanceof Map<?, ?> config
                            && "majority".equals(config.get("recovery.quorum")),
                    Boolean.TRUE.equals(object.get("grows")),
                    new BigInteger(object.get("fixedPartitions") instanceof String bits ? bits : "0", 16));
            if (before != null && (!before.id.equals(next.id) || next.partitions < before.partitions)) {
                throw new SimViolation(
                        "C-03", "a topic was overwritten: name=" + name + ", before=" + before + ", now=" + next);
            }
            if (before == null && lastIds.containsKey(name)) {
                sometimes.reached("topic created again");
            } else if (before != null && next.partitions > before.partitions) {
                sometimes.reached("partitions added");
            } else if (before != null && next.minIsr != before.minIsr) {
                sometimes.reached("min ISR changed");
            }
            lastIds.put(name, next.id);
            topics.put(name, next);
        }
        touched.add(name);
        updateLoaded();
    }

    private void onRecord(
            String id, int partition, SeenRecord next, Map<Integer, SeenBroker> registered, boolean rules) {
        SeenRecord before = records.computeIfAbsent(id, key -> new TreeMap<>()).put(partition, next);
        if (rules) {
            RecordRules.checkShape(partition, next);
        }
        if (rules && before != null) {
            RecordRules.checkStep(partition, before, next, registered, sometimes);
        }
        if (before != null && !before.assignment().equals(next.assignment())) {
            sometimes.reached("replicas moved");
        } else if (before != null && !before.target().isEmpty() && next.target().isEmpty()) {
            sometimes.reached("move cancelled");
        }
    }

    /** Checks the rules that span several keys. Call after all changes of a transaction are recorded. */
    void settle() {
        for (String name : touched) {
            SeenTopic topic = topics.get(name);
            if (topic == null) {
                continue;
            }
            if (deleted.contains(topic.id)) {
                throw new SimViolation("C-03", "a deleted topic exists: name=" + name + ", topicId=" + topic.id);
            }
            for (int i = 0; i < topic.partitions; i++) {
                if (!records.getOrDefault(topic.id, Map.of()).containsKey(i)) {
                    throw new SimViolation(
                            "C-03", "a topic is partly created: name=" + name + ", " + topic + ", missing=" + i);
                }
            }
        }
        touched.clear();
    }

    SeenRecord stateOf(String name, int partition) {
        return Objects.requireNonNull(
                records.getOrDefault(idOf(name).toString(), Map.of()).get(partition));
    }

    List<String> names() {
        return List.copyOf(topics.keySet());
    }

    /** Returns nothing if the topic does not exist. */
    Stream<SeenRecord> statesOf(String name) {
        return Stream.ofNullable(topics.get(name))
                .flatMap(topic -> records.getOrDefault(topic.id, Map.of()).values().stream());
    }

    List<SeenRecord> living() {
        return topics.keySet().stream().flatMap(this::statesOf).toList();
    }

    /** Records an admin request, which may take effect at any time until its reply arrives. */
    void onRequest(SteppedClient client, CompletableFuture<?> reply) {
        pendingRequests.add(new PendingRequest(client, reply));
    }

    /** Returns an empty string if the cluster has converged. */
    String whyNotConverged(SimCluster cluster) {
        // A killed client never receives its reply.
        pendingRequests.removeIf(request -> request.reply().isDone()
                || cluster.clients().stream().noneMatch(client -> client.client() == request.client()));
        if (!pendingRequests.isEmpty()) {
            return pendingRequests.size() + " admin requests have no reply";
        }
        Set<String> lived = new HashSet<>();
        for (Map.Entry<String, SeenTopic> topic : topics.entrySet()) {
            lived.add(topic.getValue().id);
            String why = whyNotConverged(cluster, topic.getKey(), topic.getValue());
            if (!why.isEmpty()) {
                return "topic " + topic.getKey() + ": " + why;
            }
        }
        for (Map.Entry<String, Map<Integer, SeenRecord>> left : records.entrySet()) {
            if (!lived.contains(left.getKey()) && !left.getValue().isEmpty()) {
                return "partition states of a topic that does not exist: topicId=" + left.getKey() + ", records="
                        + left.getValue().keySet();
            }
        }
        Map<String, String> owners = new TreeMap<>();
        for (SimBroker broker : cluster.brokers()) {
            String why = whyNotConverged(broker, owners);
            if (!why.isEmpty()) {
                return "broker " + broker.id + ": " + why;
            }
        }
        return "";
    }

    private String whyNotConverged(SimCluster cluster, String name, SeenTopic topic) {
        for (int i = 0; i < topic.partitions; i++) {
            SeenRecord record = records.getOrDefault(topic.id, Map.of()).get(i);
            if (record == null) {
                return "partition " + i + " has no partition state";
            }
            if (!record.target().isEmpty()) {
                return "a reassignment is in progress: partition=" + i + ", " + record;
            }
            if (topic.grows && !topic.fixed.testBit(i) && record.assignment().size() < Math.min(3, trusted(cluster))) {
                return "the partition has not grown: partition=" + i + ", " + record;
            }
            SimBroker preferred = cluster.broker(record.assignment().get(0));
            boolean mayHaveYielded = name.equals(RetentionWorkload.TOPIC);
            if (isTrusted(cluster, preferred)
                    && !mayHaveYielded
                    && record.leader().broker() != preferred.id
                    && isOutOfBalance(preferred.id)) {
                return "the preferred leader does not lead: partition=" + i + ", " + record;
            }
            if (record.isr().size() < record.assignment().size()) {
                return "the ISR lacks members: partition=" + i + ", " + record;
            }
            int replicas = record.assignment().size();
            int minIsr = Math.max(Math.min(topic.minIsr, replicas), topic.needsHalf ? (replicas + 1) / 2 : 1);
            boolean isRaised = name.equals(GroupsTopic.NAME) && record.fsynced() && record.minIsr() > minIsr;
            if (record.minIsr() != minIsr && !isRaised) {
                return "the partition's min ISR differs from the topic's: partition=" + i + ", minIsr="
                        + record.minIsr() + ", " + topic;
            }
            for (int broker : record.assignment()) {
                ReplicaView view = view(cluster.broker(broker), topic.id, i);
                boolean leads = record.leader().broker() == broker;
                if (view == null
                        || view.leaderEpoch() != record.leaderEpoch()
                        || !view.role().equals(leads ? "LEADER" : "FOLLOWER")) {
                    return "broker " + broker + " does not follow the partition state of " + name + "-" + i + ": view="
                            + (view == null ? "none" : view.role() + " in epoch " + view.leaderEpoch()) + ", "
                            + record;
                }
            }
        }
        return "";
    }

    /** If two witnesses had connections refused, the broker is considered dead until it restarts. */
    private static boolean isTrusted(SimCluster cluster, SimBroker broker) {
        return cluster.network().refusedBy(broker.machine) < 2;
    }

    private static long trusted(SimCluster cluster) {
        return cluster.brokers().stream()
                .filter(broker -> isTrusted(cluster, broker))
                .count();
    }

    /** Returns whether other brokers lead more than a tenth of the partitions that prefer this one. */
    private boolean isOutOfBalance(int broker) {
        int preferred = 0;
        int away = 0;
        for (SeenRecord record : living()) {
            if (record.assignment().get(0) == broker) {
                preferred++;
                away += record.leader().broker() == broker ? 0 : 1;
            }
        }
        return away * 10 > preferred;
    }

    private static @Nullable ReplicaView view(SimBroker broker, String topicId, int partition) {
        for (ReplicaView view : broker.replicas()) {
            if (view.partition() == partition && view.topicId().toString().equals(topicId)) {
                return view;
            }
        }
        return null;
    }

    /** A broker must hold only replicas and logs assigned to it, with the same topic ids as on other brokers. */
    private String whyNotConverged(SimBroker broker, Map<String, String> owners) {
        List<String> wanted = new ArrayList<>();
        for (Map.Entry<String, SeenTopic> topic : topics.entrySet()) {
            String id = topic.getValue().id;
            for (int i = 0; i < topic.getValue().partitions; i++) {
                SeenRecord record = records.getOrDefault(id, Map.of()).get(i);
                if (record != null && record.assignment().contains(broker.id)) {
                    wanted.add(topic.getKey() + "-" + i);
                }
            }
        }
        for (ReplicaView view : broker.replicas()) {
            String name = nameOf(view.topicId().toString());
            if (name == null || !wanted.contains(name + "-" + view.partition())) {
                return "it has a replica that is not assigned to it: topic=" + Objects.requireNonNullElse(name, "none")
                        + ", " + view.topicId() + "-" + view.partition();
            }
        }
        for (String directory : broker.logs()) {
            int hyphen = directory.lastIndexOf('-');
            boolean isLog = hyphen > 0 && lastIds.containsKey(directory.substring(0, hyphen));
            if (isLog && !wanted.contains(directory)) {
                return "it has a log that is not assigned to it: directory=" + directory + ", owner="
                        + broker.ownerOf(directory);
            }
            String owner = broker.ownerOf(directory);
            if (isLog && !owner.equals(owners.computeIfAbsent(directory, name -> owner))) {
                return "its log belongs to another topic of the name: directory=" + directory + ", owner=" + owner
                        + ", elsewhere=" + owners.get(directory);
            }
        }
        return "";
    }

    private @Nullable String nameOf(String id) {
        for (Map.Entry<String, SeenTopic> topic : topics.entrySet()) {
            if (topic.getValue().id.equals(id)) {
                return topic.getKey();
            }
        }
        return null;
    }
}
