package io.tidemark.tools.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.metadata.SlowestGroup;
import io.tidemark.metadata.image.GrowthScope;
import io.tidemark.tools.cli.JsonText;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Prints topics as a table or as JSON. Stateless. */
final class TopicPrinter {
    private static final String ROW = "%9s  %6s  %6s  %-12s %-12s %-12s %6s%n";

    /** Values that are written to JSON unquoted. */
    private static final Pattern VALUE = Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?|true|false");

    private TopicPrinter() {}

    static void table(PrintStream out, TopicDescription topic) {
        out.println("topic=" + topic.name() + " topicId=" + topic.topicId() + " partitions="
                + topic.partitions().size()
                + durability(topic)
                + (topic.settings().isEmpty() ? "" : " config=" + topic.settings()));
        out.printf(ROW, "partition", "leader", "epoch", "isr", "elr", "replicas", "minIsr");
        for (PartitionDescription partition : topic.partitions()) {
            out.printf(
                    ROW,
                    partition.partition(),
                    partition.leader() < 0 ? "none" : partition.leader(),
                    partition.leaderEpoch(),
                    brokers(partition.isr()),
                    brokers(partition.elr()),
                    brokers(partition.assignment()),
                    partition.minIsr());
        }
        ClusterHealth.offlineLines(topic.partitions().stream()
                        .map(partition -> new ClusterReport.Place(topic.name(), partition))
                        .toList())
                .forEach(out::println);
        if (topic.isGrowing()) {
            out.println("warning: the topic has partitions with fewer than " + GrowthScope.REPLICAS
                    + " replicas, and grows as brokers join");
        }
    }

    private static String durability(TopicDescription topic) {
        return topic.partitions().isEmpty()
                ? ""
                : " durability=" + topic.partitions().get(0).durability();
    }

    static String brokers(List<Integer> brokers) {
        return brokers.isEmpty()
                ? "-"
                : String.join(",", brokers.stream().map(String::valueOf).toList());
    }

    static void json(PrintStream out, List<String> names) {
        JsonText.print(out, json -> {
            json.writeStartArray();
            for (String name : names) {
                json.writeString(name);
            }
            json.writeEndArray();
        });
    }

    static void json(PrintStream out, TopicDescription topic, @Nullable TopicUsage usage) {
        json(out, topic, usage, null);
    }

    static void json(
            PrintStream out, TopicDescription topic, @Nullable TopicUsage usage, @Nullable SlowestGroup slowest) {
        JsonText.print(out, json -> {
            json.writeStartObject();
            json.writeStringField("name", topic.name());
            json.writeStringField("topicId", topic.topicId().toString());
            json.writeObjectFieldStart("config");
            for (Map.Entry<String, String> setting : new TreeMap<>(topic.settings()).entrySet()) {
                json.writeFieldName(setting.getKey());
                if (VALUE.matcher(setting.getValue()).matches()) {
                    json.writeRawValue(setting.getValue());
                } else {
                    json.writeString(setting.getValue());
                }
            }
            json.writeEndObject();
            json.writeArrayFieldStart("partitions");
            for (PartitionDescription partition : topic.partitions()) {
                json.writeStartObject();
                writeFields(json, partition);
                if (usage != null) {
                    UsagePrinter.writeFields(json, usage.partitions().get(partition.partition()));
                }
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeNumberField("replicationFactor", topic.replicationFactor());
            json.writeBooleanField("growing", topic.isGrowing());
            if (usage != null) {
                UsagePrinter.writeFields(json, usage);
            }
            if (slowest != null && slowest.records() > 0) {
                json.writeStringField("slowestGroup", slowest.group());
                json.writeNumberField("slowestGroupLag", slowest.records());
            }
            json.writeEndObject();
        });
    }

    /**
     * Writes the fields of a partition into an open JSON object.
     *
     * @throws IOException if the generator cannot write
     */
    static void writeFields(JsonGenerator json, PartitionDescription partition) throws IOException {
        json.writeNumberField("partition", partition.partition());
        json.writeNumberField("leader", partition.leader());
        json.writeNumberField("leaderIncarnation", partition.leaderIncarnation());
        json.writeNumberField("leaderEpoch", partition.leaderEpoch());
        json.writeNumberField("partitionEpoch", partition.partitionEpoch());
        JsonText.writeBrokers(json, "isr", partition.isr());
        JsonText.writeBrokers(json, "elr", partition.elr());
        JsonText.writeBrokers(json, "assignment", partition.assignment());
        json.writeNumberField("minIsr", partition.minIsr());
        json.writeStringField("durability", partition.durability().name());
        JsonText.writeBrokers(json, "adding", partition.adding());
        JsonText.writeBrokers(json, "removing", partition.removing());
        if (!partition.offlineReason().isEmpty()) {
            json.writeStringField("offlineReason", partition.offlineReason());
        }
    }
}
