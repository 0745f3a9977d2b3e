package io.tidemark.broker.internal.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.broker.internal.ClusterSample;
import io.tidemark.client.TopicUsage;
import io.tidemark.client.internal.admin.UsageFigures;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.metrics.internal.Traffic;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The topics in {@code /api/cluster}, with what only the serving broker knows about them.
 *
 * @param sizes the bytes of each replica on this broker
 * @param traffic the traffic through this broker, by topic id
 */
record TopicStatus(TopicSettings settings, Map<PartitionId, Long> sizes, Map<UUID, Traffic.Counts> traffic) {
    private static final long ENTRY_BYTES = 100;

    long heapBytes() {
        return (sizes.size() + traffic.size()) * ENTRY_BYTES;
    }

    /** Returns {@link ClusterSample#UNKNOWN} if this broker has no open replica of the partition. */
    long sizeBytes(PartitionId id) {
        return sizes.getOrDefault(id, ClusterSample.UNKNOWN);
    }

    void writeDefaults(JsonGenerator json) throws IOException {
        Json.fields(json, "topicDefaults", settings.defaults(), text -> text);
    }

    void write(JsonGenerator json, TopicUsage usage, ClusterImage image) throws IOException {
        TopicState topic = image.topic(usage.topic().topicId()).orElseThrow();
        json.writeStringField("name", topic.name());
        json.writeStringField("id", topic.topicId().toString());
        json.writeBooleanField("internal", topic.isInternal());
        json.writeNumberField("partitions", topic.partitions());
        json.writeNumberField("replicationFactor", usage.topic().replicationFactor());
        // The controller raises the groups topic's partitions above its own settings.
        Optional<PartitionState> raised = image.partition(new PartitionId(topic.topicId(), 0))
                .filter(known -> topic.isInternal())
                .map(VersionedState::state);
        json.writeNumberField("minIsr", raised.map(PartitionState::minIsr).orElse(topic.minIsr()));
        json.writeStringField("durability", topic.durabilityInEffect().name());
        Json.fields(json, "settings", settings.of(topic), text -> text);
        Json.values(json, "unusedSettings", settings.unusedBy(topic));
        json.writeStringField("retention", UsageFigures.retentionText(usage));
        json.writeObjectField("retentionMs", usage.retentionMs());
        json.writeObjectField("retentionBytes", usage.retentionBytes());
        Json.timeOrNull(json, "latestRecordTimeMs", usage.latestRecord());
        json.writeBooleanField("latestRecordKnown", usage.isLatestRecordKnown());
        Traffic.Counts counts = traffic.getOrDefault(topic.topicId(), Traffic.Counts.NONE);
        json.writeNumberField("localRecordsIn", counts.recordsIn());
        json.writeNumberField("localBytesIn", counts.bytesIn());
        json.writeNumberField("localRecordsOut", counts.recordsOut());
        json.writeNumberField("localBytesOut", counts.bytesOut());
    }
}
