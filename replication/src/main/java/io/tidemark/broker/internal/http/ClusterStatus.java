package io.tidemark.broker.internal.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.broker.BrokerState;
import io.tidemark.broker.internal.ClusterSample;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.metadata.Release;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.Endpoint;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.transport.http.HttpReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The content of {@code /api/cluster}: one broker's metadata, joined with a sample of offsets and groups. */
final class ClusterStatus {
    private static final long SAMPLE_AGE_MAX_MS = 15_000;
    private static final long PARTITION_BYTES = 150;

    /** The broker that serves the request. */
    record Self(
            int brokerId,
            long startTimeMs,
            BrokerState state,
            Map<String, Long> counters,
            TopicStatus topics,
            List<EnsembleMember> ensemble) {}

    private enum Status {
        OFFLINE,
        BELOW_MIN_ISR,
        UNDER_REPLICATED,
        REASSIGNING,
        ONLINE
    }

    private record Partition(String topic, PartitionId id, PartitionState state, int leader) {
        Status status() {
            if (leader == LeadershipHistory.NONE) {
                return Status.OFFLINE;
            } else if (!state.hasMinIsr()) {
                return Status.BELOW_MIN_ISR;
            } else if (state.unmarkedIsr().size() < state.assignment().size()) {
                return Status.UNDER_REPLICATED;
            }
            return state.isReassigning() ? Status.REASSIGNING : Status.ONLINE;
        }

        List<Integer> replicas() {
            return Stream.concat(state.assignment().stream(), state.adding().stream())
                    .distinct()
                    .toList();
        }
    }

    private final Self self;
    private final ClusterImage image;
    private final ClusterSample sample;
    private final List<LeadershipHistory.Change> changes;
    private final long nowMs;
    private final List<TopicState> topics;
    private final List<Partition> partitions = new ArrayList<>();
    private final SortedSet<Integer> brokers = new TreeSet<>();
    private final Map<PartitionId, Long> groupLags = new HashMap<>();

    ClusterStatus(
            Self self, ClusterImage image, ClusterSample sample, List<LeadershipHistory.Change> changes, long nowMs) {
        this.self = self;
        this.image = image;
        this.sample = sample;
        this.changes = changes;
        this.nowMs = nowMs;
        topics = image.topics().stream()
                .sorted(Comparator.comparing(TopicState::isInternal).thenComparing(TopicState::name))
                .toList();
        for (TopicState topic : topics) {
            for (int number = 0; number < topic.partitions(); number++) {
                PartitionId id = new PartitionId(topic.topicId(), number);
                image.partition(id)
                        .ifPresent(known -> partitions.add(new Partition(
                                topic.name(), id, known.state(), LeadershipHistory.liveLeader(image, known.state()))));
            }
        }
        brokers.addAll(image.brokers().keySet());
        partitions.forEach(partition -> brokers.addAll(partition.replicas()));
        for (ClusterSample.Group group : sample.groups()) {
            group.offsets().forEach(offset -> groupLags.merge(offset.partition(), offset.lag(), Math::max));
        }
    }

    private boolean isStale() {
        return !self.state.isRunning() || self.counters.getOrDefault("coordination.connected", 0L) == 0;
    }

    /** Only the counters of other brokers come from the sample, so that most problems show before it is read. */
    private List<String> problems() {
        Map<Integer, Map<String, Long>> counters = new HashMap<>();
        List<BrokerDescription> live = new ArrayList<>();
        new TreeMap<>(image.brokers()).forEach((id, broker) -> {
            live.add(new BrokerDescription(
                    id,
                    broker.incarnation(),
                    broker.host(),
                    broker.port(),
                    broker.rack(),
                    !broker.isRunning(),
                    broker.lanes()));
            sample.counters().getOrDefault(id, Optional.of(Map.of())).ifPresent(values -> counters.put(id, values));
        });
        // Only the sample has the problems that this broker reports as the controller.
        Map<String, Long> own = new TreeMap<>(counters.getOrDefault(self.brokerId, Map.of()));
        own.putAll(self.counters);
        counters.put(self.brokerId, own);
        var cluster =
                new ClusterDescription(image.clusterId(), image.controllerBroker(), image.controllerEpoch(), live);
        Map<String, List<PartitionDescription>> byTopic = partitions.stream()
                .collect(Collectors.groupingBy(
                        Partition::topic, Collectors.mapping(this::describe, Collectors.toList())));
        List<TopicDescription> described = topics.stream()
                .map(topic -> new TopicDescription(
                        topic.name(), topic.topicId(), byTopic.getOrDefault(topic.name(), List.of()), Map.of(), false))
                .toList();
        List<String> problems =
                new ArrayList<>(ClusterHealth.of(ClusterReport.of(cluster, described), counters, self.ensemble)
                        .texts());
        if (!self.state.isRunning()) {
            problems.add(0, "Broker " + self.brokerId + " is " + self.state.status() + ": " + self.state.reason());
        }
        return problems;
    }

    private PartitionDescription describe(Partition partition) {
        PartitionState state = partition.state;
        return new PartitionDescription(
                partition.id.partition(),
                state.leader().broker(),
                state.leader().incarnation(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.unmarkedIsr().stream().map(Replica::broker).toList(),
                state.unmarkedElr().stream().map(Replica::broker).toList(),
                state.assignment(),
                state.minIsr(),
                state.durability() == Durability.FSYNCED ? NewTopic.Durability.FSYNCED : NewTopic.Durability.REPLICATED,
                state.adding(),
                state.removing(),
                partition.status() == Status.OFFLINE ? image.offlineReason(partition.id) : "");
    }

    private List<String> gaps() {
        List<String> gaps = new ArrayList<>();
        if (!self.state.isRunning()) {
            gaps.add("Broker " + self.brokerId + " is " + self.state.status()
                    + ", so its view of the cluster may be stale or empty");
        }
        if (sample.timeMs() == 0) {
            gaps.add("Offsets, groups and the state of other brokers have not been read yet");
            return gaps;
        }
        if (nowMs - sample.timeMs() > SAMPLE_AGE_MAX_MS) {
            gaps.add("Offsets and groups are " + (nowMs - sample.timeMs()) / 1000 + " s old");
        }
        long unread = partitions.stream()
                .filter(partition -> !sample.highWatermarks().containsKey(partition.id))
                .count();
        if (unread > 0) {
            gaps.add("Partitions whose leader has not reported offsets: " + unread);
        }
        if (!sample.hasAllGroups()) {
            gaps.add("Groups may be missing, because a coordinator did not reply");
        }
        if (sample.unsampledGroups() > 0) {
            gaps.add("Groups left out to stay within group.memory.bytes: " + sample.unsampledGroups());
        }
        return gaps;
    }

    HttpReply reply() {
        return Json.reply(
                200, this::parts, sample.heapBytes() + self.topics.heapBytes() + partitions.size() * PARTITION_BYTES);
    }

    private Stream<Json.Fields> parts() {
        return Stream.of(
                        Stream.<Json.Fields>of(this::writeSummary),
                        Json.objects("brokers", brokers, this::writeBroker),
                        Json.objects("topics", topics, (json, topic) -> self.topics.write(json, topic, image)),
                        Json.objects("partitions", partitions, this::writePartition),
                        Json.objects("groups", sample.groups(), this::writeGroup),
                        Json.objects("leadershipChanges", changes, ClusterStatus::writeChange))
                .reduce(Stream.empty(), Stream::concat);
    }

    private void writeSummary(JsonGenerator json) throws IOException {
        json.writeStringField("clusterId", image.clusterId());
        json.writeNumberField("brokerId", self.brokerId);
        json.writeNumberField("timeMs", nowMs);
        Json.numberOrNull(json, "sampleTimeMs", sample.timeMs() == 0 ? ClusterSample.UNKNOWN : sample.timeMs());
        json.writeBooleanField("stale", isStale());
        Json.values(json, "problems", problems());
        Json.values(json, "incomplete", gaps());
        Json.numberOrNull(json, "controller", LeadershipHistory.liveController(image));
        json.writeNumberField("controllerEpoch", image.controllerEpoch());
        json.writeNumberField("startTimeMs", self.startTimeMs);
        self.topics.writeDefaults(json);
        writeEnsemble(json, self.ensemble);
    }

    static void writeEnsemble(JsonGenerator json, List<EnsembleMember> members) throws IOException {
        json.writeArrayFieldStart("ensembleMembers");
        for (EnsembleMember member : members) {
            json.writeStartObject();
            json.writeNumberField("id", member.id());
            json.writeStringField("address", member.address());
            json.writeStringField("state", member.state().name());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private void writeBroker(JsonGenerator json, int id) throws IOException {
        BrokerRegistration broker = image.brokers().get(id);
        json.writeNumberField("id", id);
        json.writeStringField(
                "status", broker == null ? "DOWN" : broker.status().name());
        json.writeStringField("address", broker == null ? null : broker.host() + ":" + broker.port());
        json.writeStringField("rack", broker == null ? null : broker.rack());
        json.writeNumberField(
                "leaders",
                partitions.stream().filter(partition -> partition.leader == id).count());
        json.writeStringField("release", broker == null ? null : Release.shown(broker.release()));
        Endpoint kafka = broker == null ? null : broker.kafka();
        json.writeStringField("kafkaAddress", kafka == null ? null : kafka.toString());
        StorageReport storage = broker == null ? null : sample.usage().storage().get(id);
        StorageReport.Disk disk = storage == null ? StorageReport.Disk.UNKNOWN : storage.disk();
        Json.numberOrNull(json, "logBytes", storage == null ? ClusterSample.UNKNOWN : storage.logBytes());
        Json.numberOrNull(json, "usedBytes", disk.isKnown() ? disk.usedBytes() : ClusterSample.UNKNOWN);
        Json.numberOrNull(json, "freeBytes", disk.isKnown() ? disk.freeBytes() : ClusterSample.UNKNOWN);
        Json.numberOrNull(json, "capacityBytes", disk.isKnown() ? disk.capacityBytes() : ClusterSample.UNKNOWN);
    }

    private void writePartition(JsonGenerator json, Partition partition) throws IOException {
        PartitionId id = partition.id;
        json.writeStringField("topic", partition.topic);
        json.writeNumberField("partition", id.partition());
        json.writeStringField("status", partition.status().name());
        if (partition.status() == Status.OFFLINE) {
            json.writeStringField("offlineReason", image.offlineReason(id));
        }
        Json.numberOrNull(json, "leader", partition.leader);
        json.writeNumberField("leaderEpoch", partition.state.leaderEpoch());
        Json.values(json, "replicas", partition.replicas());
        Json.values(
                json,
                "isr",
                partition.state.unmarkedIsr().stream()
                        .map(Replica::broker)
                        .sorted()
                        .toList());
        Json.numberOrNull(json, "highWatermark", sample.highWatermarks().getOrDefault(id, ClusterSample.UNKNOWN));
        Json.numberOrNull(json, "replicaLag", sample.replicaLags().getOrDefault(id, ClusterSample.UNKNOWN));
        Json.numberOrNull(json, "groupLag", groupLags.getOrDefault(id, ClusterSample.UNKNOWN));
        Json.numberOrNull(json, "logStartOffset", sample.logStart(id));
        Json.numberOrNull(json, "localSizeBytes", self.topics.sizeBytes(id));
        StorageReport leader = sample.usage().storage().getOrDefault(partition.leader, StorageReport.NONE);
        Json.numberOrNull(json, "sizeBytes", leader.sizes().getOrDefault(id, ClusterSample.UNKNOWN));
        Map<PartitionId, Long> latest = sample.usage().latestRecords();
        Json.numberOrNull(json, "latestRecordTimeMs", latest.getOrDefault(id, ClusterSample.UNKNOWN));
        json.writeBooleanField("latestRecordKnown", latest.containsKey(id));
    }

    private void writeGroup(JsonGenerator json, ClusterSample.Group group) throws IOException {
        json.writeStringField("id", group.id());
        json.writeStringField("state", group.state());
        Json.numberOrNull(json, "coordinator", group.coordinator());
        json.writeNumberField("members", group.members());
        Map<String, Long> lags = new TreeMap<>();
        group.offsets().forEach(offset -> lags.merge(offset.topic(), offset.lag(), ClusterStatus::addLags));
        Json.values(
                json,
                "topics",
                group.offsets().stream()
                        .filter(offset -> offset.committed() != ClusterSample.UNKNOWN)
                        .map(ClusterSample.Offset::topic)
                        .collect(Collectors.toCollection(TreeSet::new)));
        long total = lags.values().stream().reduce(ClusterStatus::addLags).orElse(ClusterSample.UNKNOWN);
        Json.numberOrNull(json, "lag", total);
        json.writeObjectFieldStart("topicLags");
        for (Map.Entry<String, Long> lag : lags.entrySet()) {
            Json.numberOrNull(json, lag.getKey(), lag.getValue());
        }
        json.writeEndObject();
        writeStuck(json, group.stuck());
        Map<String, Long> oldest = total > 0 ? sample.usage().oldestUnread() : Map.of();
        Json.numberOrNull(json, "oldestUnreadTimeMs", oldest.getOrDefault(group.id(), ClusterSample.UNKNOWN));
    }

    /** Names the partition that has waited longest. */
    private static void writeStuck(JsonGenerator json, List<ClusterSample.Offset> stuck) throws IOException {
        if (stuck.isEmpty()) {
            json.writeNullField("stuck");
            return;
        }
        ClusterSample.Offset longest = Collections.max(stuck, Comparator.comparingInt(ClusterSample.Offset::waitedMs));
        json.writeObjectFieldStart("stuck");
        json.writeNumberField("partitions", stuck.size());
        json.writeStringField("topic", longest.topic());
        json.writeNumberField("partition", longest.partition().partition());
        Json.numberOrNull(json, "committed", longest.committed());
        json.writeNumberField("waitedMs", longest.waitedMs());
        json.writeEndObject();
    }

    private static long addLags(long first, long second) {
        return first < 0 || second < 0 ? ClusterSample.UNKNOWN : first + second;
    }

    private static void writeChange(JsonGenerator json, LeadershipHistory.Change change) throws IOException {
        json.writeNumberField("timeMs", change.timeMs());
        json.writeStringField("topic", change.topic());
        Json.values(json, "partitions", change.partitions());
        Json.numberOrNull(json, "from", change.from());
        Json.numberOrNull(json, "to", change.to());
    }
}
