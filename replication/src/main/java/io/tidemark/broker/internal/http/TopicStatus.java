package io.tidemark.broker.internal.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.broker.internal.ClusterSample;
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
import java.util.stream.IntStream;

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
        Json.strings(json, "topicDefaults", settings.defaults());
    }

    void write(JsonGenerator json, TopicState topic, ClusterImage image) throws IOException {
        json.writeStringField("name", topic.name());
        json.writeStringField("id", topic.topicId().toString());
        json.writeBooleanField("internal", topic.isInternal());
        json.writeNumberField("partitions", topic.partitions());
        json.writeNumberField("replicationFactor", replicationFactor(topic, image));
        // The controller raises the groups topic's partitions above its own settings.
        Optional<PartitionState> raised = image.partition(new PartitionId(topic.topicId(), 0))
                .filter(known -> topic.isInternal())
                .map(VersionedState::state);
        json.writeNumberField("minIsr", raised.map(PartitionState::minIsr).orElse(topic.minIsr()));
        json.writeStringField("durability", topic.durabilityInEffect().name());
        Json.strings(json, "settings", settings.of(topic));
        Json.values(json, "unusedSettings", settings.unusedBy(topic));
        Traffic.Counts counts = traffic.getOrDefault(topic.topicId(), Traffic.Counts.NONE);
        json.writeNumberField("localRecordsIn", counts.recordsIn());
        json.writeNumberField("localBytesIn", counts.bytesIn());
        json.writeNumberField("localRecordsOut", counts.recordsOut());
        json.writeNumberField("localBytesOut", counts.bytesOut());
    }

    /** The stored factor does not follow reassignments or growth. */
    private static int replicationFactor(TopicState topic, ClusterImage image) {
        return IntStream.range(0, topic.partitions())
                .mapToObj(number -> image.partition(new PartitionId(topic.topicId(), number)))
                .flatMap(Optional::stream)
                .mapToInt(known -> known.state().assignment().size())
                .max()
                .orElse(topic.replicationFactor());
    }
}
