package io.tidemark.tools.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.PartitionUsage;
import io.tidemark.client.TopicUsage;
import io.tidemark.client.internal.admin.UsageFigures;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.text.Cells;
import io.tidemark.tools.cli.JsonText;
import io.tidemark.tools.cli.Table;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The figures that {@code --long} adds for topics, partitions and brokers, as tables and as JSON. Stateless. */
final class UsagePrinter {
    private UsagePrinter() {}

    static Table topics(List<TopicUsage> topics) {
        Table table = new Table("lrrrll", "topic", "partitions", "replicas", "size", "retention", "latest record");
        for (TopicUsage usage : topics) {
            table.add(
                    usage.topic().name(),
                    usage.partitions().size(),
                    usage.topic().replicationFactor(),
                    Cells.sizeIfKnown(usage.sizeBytes()),
                    UsageFigures.retentionText(usage),
                    latest(usage.latestRecord(), usage.isLatestRecordKnown()));
        }
        return table;
    }

    /** Says what keeps the records of a topic with {@code retention.consumed.ms}. Null stands for unknown. */
    static String slowestGroup(String topic, @Nullable SlowestGroup slowest) {
        if (slowest == null) {
            return "the slowest group is unknown, because a coordinator or a leader does not reply; nothing is deleted"
                    + " without all coordinators, so check 'tidemark cluster describe'";
        }
        if (slowest.groups() == 0) {
            return "found no group of the topic, which keeps its records until one has consumed them";
        }
        return slowest.records() == 0 ? "every group has consumed all records" : slowest.advice(topic);
    }

    private static @Nullable String latest(@Nullable Instant time, boolean isKnown) {
        return time != null ? Cells.age(Duration.between(time, Machine.now())) : isKnown ? Table.NONE : null;
    }

    static Table partitions(TopicUsage topic) {
        Table table = new Table("rrrrl", "partition", "start offset", "end offset", "size", "latest record");
        for (PartitionUsage usage : topic.partitions()) {
            table.add(
                    usage.partition(),
                    usage.startOffset(),
                    usage.endOffset(),
                    Cells.sizeIfKnown(usage.sizeBytes()),
                    latest(usage.latestRecord(), usage.isLatestRecordKnown()));
        }
        return table;
    }

    static Table brokers(List<BrokerUsage> brokers, ReleaseReport releases) {
        Table table = new Table(
                "rlrrrrrll",
                "broker",
                "status",
                "replicas",
                "logs",
                "disk used",
                "disk free",
                "full",
                "release",
                "kafka address");
        for (BrokerUsage broker : brokers) {
            String kafka = broker.kafkaAddress();
            table.add(
                    broker.id(),
                    broker.isLive() ? "up" : "down",
                    broker.replicas(),
                    Cells.sizeIfKnown(broker.logBytes()),
                    Cells.sizeIfKnown(broker.usedBytes()),
                    Cells.sizeIfKnown(broker.freeBytes()),
                    percentFull(broker),
                    releases.replies().get(broker.id()),
                    kafka != null && kafka.isEmpty() ? Table.NONE : kafka);
        }
        return table;
    }

    private static @Nullable String percentFull(BrokerUsage broker) {
        Long used = broker.usedBytes();
        Long free = broker.freeBytes();
        return used == null || free == null ? null : UsageFigures.percentFull(used, free) + "%";
    }

    static void writeTopics(JsonGenerator json, List<TopicUsage> topics) throws IOException {
        json.writeStartArray();
        for (TopicUsage usage : topics) {
            json.writeStartObject();
            json.writeStringField("name", usage.topic().name());
            json.writeNumberField("partitions", usage.partitions().size());
            json.writeNumberField("replicationFactor", usage.topic().replicationFactor());
            writeFields(json, usage);
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    static void writeFields(JsonGenerator json, TopicUsage usage) throws IOException {
        json.writeObjectField("sizeBytes", usage.sizeBytes());
        json.writeStringField("cleanupPolicy", UsageFigures.cleanupPolicy(usage.topic()));
        json.writeObjectField("retentionMs", usage.retentionMs());
        json.writeObjectField("retentionBytes", usage.retentionBytes());
        JsonText.writeTime(json, "latestRecord", usage.latestRecord());
        json.writeBooleanField("latestRecordKnown", usage.isLatestRecordKnown());
    }

    static void writeFields(JsonGenerator json, PartitionUsage usage) throws IOException {
        json.writeObjectField("startOffset", usage.startOffset());
        json.writeObjectField("endOffset", usage.endOffset());
        json.writeObjectField("sizeBytes", usage.sizeBytes());
        json.writeObjectFieldStart("replicaSizes");
        for (Map.Entry<Integer, Long> replica : usage.replicaSizes().entrySet()) {
            json.writeNumberField(replica.getKey().toString(), replica.getValue());
        }
        json.writeEndObject();
        JsonText.writeTime(json, "latestRecord", usage.latestRecord());
        json.writeBooleanField("latestRecordKnown", usage.isLatestRecordKnown());
    }

    static void writeBrokers(JsonGenerator json, List<BrokerUsage> brokers, ReleaseReport releases) throws IOException {
        json.writeArrayFieldStart("storage");
        for (BrokerUsage broker : brokers) {
            json.writeStartObject();
            json.writeNumberField("id", broker.id());
            json.writeBooleanField("live", broker.isLive());
            json.writeNumberField("replicas", broker.replicas());
            json.writeObjectField("logBytes", broker.logBytes());
            json.writeObjectField("usedBytes", broker.usedBytes());
            json.writeObjectField("freeBytes", broker.freeBytes());
            json.writeObjectField("capacityBytes", broker.capacityBytes());
            json.writeStringField("release", releases.replies().get(broker.id()));
            json.writeStringField("kafkaAddress", broker.kafkaAddress());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
