package io.tidemark.broker.internal.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.broker.BrokerState;
import io.tidemark.broker.internal.ClusterSample;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionUsage;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.client.internal.admin.Lag;
import io.tidemark.client.internal.admin.RecordTimes;
import io.tidemark.client.internal.admin.UsageFigures;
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
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The content of {@code /api/cluster}: one broker's metadata, joined with a sample of offsets and groups. */
final class ClusterStatus {
    private static final long SAMPLE_AGE_MAX_MS = 15_000;
    private static final long PARTITION_BYTES = 350;

    /** The broker that serves the request. */
    record Self(
            int brokerId,
            long startTimeMs,
            BrokerState state,
            Map<String, Long> counters,
            TopicStatus topics,
            List<EnsembleMember> ensemble) {}

    private record Partition(TopicDescription topic, PartitionDescription state) {
        PartitionId id() {
            return new PartitionId(topic.topicId(), state.partition());
        }
    }

    private final Self self;
    private final ClusterImage image;
    private final ClusterSample sample;
    private final List<LeadershipHistory.Change> changes;
    private final long nowMs;
    private final List<TopicDescription> topics;
    private final ClusterReport report;
    private final UsageFigures figures;
    private final List<Partition> partitions = new ArrayList<>();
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
                .map(this::describe)
                .toList();
        topics.forEach(topic -> topic.partitions().forEach(state -> partitions.add(new Partition(topic, state))));
        report = ClusterReport.of(describeCluster(), topics);
        figures = new UsageFigures(
                sample.usage().storage(), sample.progress(), sample.usage().latestRecords());
        for (ClusterSample.Group group : sample.groups()) {
            group.offsets().forEach(offset -> groupLags.merge(offset.partition(), offset.lag(), Math::max));
        }
    }

    private boolean isStale() {
        return !self.state.isRunning() || self.counters.getOrDefault("coordination.connected", 0L) == 0;
    }

    /** Only the counters of other brokers come from the sample, so that most problems show before it is read. */
    private void writeProblems(JsonGenerator json) throws IOException {
        Map<Integer, Map<String, Long>> counters = new HashMap<>();
        for (int id : image.brokers().keySet()) {
            sample.counters().getOrDefault(id, Optional.of(Map.of())).ifPresent(values -> counters.put(id, values));
        }
        // Only the sample has the problems that this broker reports as the controller.
        Map<String, Long> own = new TreeMap<>(counters.getOrDefault(self.brokerId, Map.of()));
        own.putAll(self.counters);
        counters.put(self.brokerId, own);
        ClusterHealth health = ClusterHealth.of(report, counters, self.ensemble);
        List<String> problems = new ArrayList<>(health.texts());
        if (!self.state.isRunning()) {
            problems.add(0, "Broker " + self.brokerId + " is " + self.state.status() + ": " + self.state.reason());
        }
        Json.values(json, "problems", problems);
        Json.values(json, "warnings", health.warnings());
    }

    private ClusterDescription describeCluster() {
        List<BrokerDescription> live = new ArrayList<>();
        new TreeMap<>(image.brokers())
                .forEach((id, broker) -> live.add(new BrokerDescription(
                        id,
                        broker.incarnation(),
                        broker.host(),
                        broker.port(),
                        broker.rack(),
                        !broker.isRunning(),
                        broker.lanes())));
        return new ClusterDescription(image.clusterId(), image.controllerBroker(), image.controllerEpoch(), live);
    }

    private TopicDescription describe(TopicState topic) {
        List<PartitionDescription> described = new ArrayList<>();
        for (int number = 0; number < topic.partitions(); number++) {
            PartitionId id = new PartitionId(topic.topicId(), number);
            image.partition(id).ifPresent(known -> described.add(describe(id, known.state())));
        }
        return new TopicDescription(
                topic.name(), topic.topicId(), described, topic.config().toMap(), false);
    }

    private PartitionDescription describe(PartitionId id, PartitionState state) {
        boolean isOffline = LeadershipHistory.liveLeader(image, state) == LeadershipHistory.NONE;
        return new PartitionDescription(
                id.partition(),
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
                isOffline ? image.offlineReason(id) : "");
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
                .filter(partition -> !sample.highWatermarks().containsKey(partition.id()))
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
                        Json.objects("brokers", report.brokers(), this::writeBroker),
                        Json.objects(
                                "topics",
                                topics,
                                (json, topic) -> self.topics.write(json, figures.topic(topic), image)),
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
        writeProblems(json);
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
        json.writeNumberField("leaders", report.share(id).leads());
        json.writeStringField("release", broker == null ? null : Release.shown(broker.release()));
        Endpoint kafka = broker == null ? null : broker.kafka();
        json.writeStringField("kafkaAddress", kafka == null ? null : kafka.toString());
        StorageReport storage = broker == null ? null : sample.usage().storage().get(id);
        StorageReport.Disk disk = storage == null ? StorageReport.Disk.UNKNOWN : storage.disk();
        Json.numberOrNull(json, "logBytes", storage == null ? ClusterSample.UNKNOWN : storage.logBytes());
        Json.numberOrNull(json, "usedBytes", disk.isKnown() ? disk.usedBytes() : ClusterSample.UNKNOWN);
        Json.numberOrNull(json, "freeBytes", disk.isKnown() ? disk.freeBytes() : ClusterSample.UNKNOWN);
        Json.numberOrNull(json, "capacityBytes", disk.isKnown() ? disk.capacityBytes() : ClusterSample.UNKNOWN);
        json.writeObjectField(
                "percentFull", disk.isKnown() ? UsageFigures.percentFull(disk.usedBytes(), disk.freeBytes()) : null);
    }

    private void writePartition(JsonGenerator json, Partition partition) throws IOException {
        PartitionId id = partition.id();
        PartitionDescription state = partition.state;
        PartitionUsage usage = figures.partition(partition.topic, state);
        boolean isOffline = report.cluster().isOffline(state);
        json.writeStringField("topic", partition.topic.name());
        json.writeNumberField("partition", id.partition());
        json.writeStringField(
                "status", report.firstConcern(state).map(Enum::name).orElse("ONLINE"));
        if (isOffline) {
            json.writeStringField("offlineReason", state.offlineReason());
        }
        json.writeObjectField("leader", isOffline ? null : state.leader());
        json.writeNumberField("leaderEpoch", state.leaderEpoch());
        Json.values(json, "replicas", UsageFigures.replicas(state).toList());
        Json.values(json, "isr", new TreeSet<>(state.isr()));
        json.writeObjectField("highWatermark", usage.endOffset());
        Json.numberOrNull(json, "replicaLag", sample.replicaLags().getOrDefault(id, ClusterSample.UNKNOWN));
        Json.numberOrNull(json, "groupLag", groupLags.getOrDefault(id, ClusterSample.UNKNOWN));
        json.writeObjectField("logStartOffset", usage.startOffset());
        Json.numberOrNull(json, "localSizeBytes", self.topics.sizeBytes(id));
        json.writeObjectField("sizeBytes", usage.sizeBytes());
        Json.timeOrNull(json, "latestRecordTimeMs", usage.latestRecord());
        json.writeBooleanField("latestRecordKnown", usage.isLatestRecordKnown());
    }

    private void writeGroup(JsonGenerator json, ClusterSample.Group group) throws IOException {
        json.writeStringField("id", group.id());
        json.writeStringField("state", group.state());
        Json.numberOrNull(json, "coordinator", group.coordinator());
        json.writeNumberField("members", group.members());
        Lag.Total total = new Lag.Total();
        Map<String, Lag.Total> lags = new TreeMap<>();
        for (ClusterSample.Offset offset : group.offsets()) {
            total.add(offset.lag(), RecordTimes.NONE);
            lags.computeIfAbsent(offset.topic(), topic -> new Lag.Total()).add(offset.lag(), RecordTimes.NONE);
        }
        Json.values(
                json,
                "topics",
                group.offsets().stream()
                        .filter(offset -> offset.committed() != ClusterSample.UNKNOWN)
                        .map(ClusterSample.Offset::topic)
                        .collect(Collectors.toCollection(TreeSet::new)));
        json.writeObjectField("lag", total.lag());
        Json.fields(json, "topicLags", lags, Lag.Total::lag);
        writeStuck(json, group.stuck());
        json.writeNumberField("lagAtLeast", total.atLeast());
        Json.fields(json, "topicLagsAtLeast", lags, Lag.Total::atLeast);
        boolean isBehind = total.lag() != null && total.atLeast() > 0;
        Json.timeOrNull(
                json,
                "oldestUnreadTimeMs",
                isBehind ? sample.usage().oldestUnread().get(group.id()) : null);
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

    private static void writeChange(JsonGenerator json, LeadershipHistory.Change change) throws IOException {
        json.writeNumberField("timeMs", change.timeMs());
        json.writeStringField("topic", change.topic());
        Json.values(json, "partitions", change.partitions());
        Json.numberOrNull(json, "from", change.from());
        Json.numberOrNull(json, "to", change.to());
    }
}
