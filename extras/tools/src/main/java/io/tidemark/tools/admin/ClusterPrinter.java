package io.tidemark.tools.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.BrokerUsage;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.DrainState;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.internal.admin.ClusterHealth;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.JsonText;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints clusters as tables or as JSON. Stateless. */
final class ClusterPrinter {
    private static final String BROKER = "%6s  %-24s %-12s %11s  %-8s %6s %9s %9s  %s%n";
    private static final String PARTITION = "%-16s %-24s %9s  %6s  %-12s %-12s %-10s %-10s%n";
    private static final int TOPIC_NAMES_MAX = 20;

    private ClusterPrinter() {}

    static void table(PrintStream out, ClusterReport report, ReleaseReport releases) {
        ClusterDescription cluster = report.cluster();
        out.println("cluster=" + LogText.escape(cluster.clusterId()) + " controller="
                + (cluster.controller() < 0 ? "none" : cluster.controller()) + " controllerEpoch="
                + cluster.controllerEpoch() + " topics=" + report.topics() + " partitions=" + report.partitions());
        out.printf(
                BROKER,
                "broker",
                "address",
                "rack",
                "incarnation",
                "status",
                "leads",
                "preferred",
                "imbalance",
                "release");
        for (BrokerDescription broker : cluster.brokers()) {
            ClusterReport.Share share = report.share(broker.id());
            out.printf(
                    BROKER,
                    broker.id(),
                    LogText.escape(broker.host()) + ":" + broker.port(),
                    broker.rack().isEmpty() ? "-" : LogText.escape(broker.rack()),
                    broker.incarnation(),
                    status(broker),
                    share.leads(),
                    share.preferred(),
                    share.imbalancePercent() + "%",
                    releases.of(broker.id()));
        }
        StringBuilder counts = new StringBuilder();
        report.troubled()
                .forEach((concern, places) -> counts.append(counts.isEmpty() ? "" : " ")
                        .append(concern.text())
                        .append('=')
                        .append(places.size()));
        out.println(counts);
        if (report.troubled().values().stream().allMatch(List::isEmpty)) {
            return;
        }
        out.printf(PARTITION, "concern", "topic", "partition", "leader", "isr", "replicas", "adding", "removing");
        report.troubled().forEach((concern, places) -> places.forEach(place -> row(out, concern, place)));
    }

    static void notFsynced(PrintStream out, List<String> topics) {
        if (!topics.isEmpty()) {
            int shown = Math.min(topics.size(), TOPIC_NAMES_MAX);
            out.println("not fsynced: topics=" + String.join(",", topics.subList(0, shown))
                    + (shown < topics.size() ? " and " + (topics.size() - shown) + " more" : "")
                    + "; a power failure can lose their latest records; to prevent that, run"
                    + " 'tidemark topic alter --all --durability fsynced'");
        }
    }

    static void problems(PrintStream out, ClusterHealth health) {
        for (ClusterHealth.Problem problem : health.problems()) {
            String label = problem.severity() == ClusterHealth.Severity.WARNING ? "warning: " : "unhealthy: ";
            out.println(label + LogText.escapeWhole(problem.text()));
        }
    }

    private static void row(PrintStream out, ClusterReport.Concern concern, ClusterReport.Place place) {
        PartitionDescription partition = place.partition();
        out.printf(
                PARTITION,
                concern.text(),
                place.topic(),
                partition.partition(),
                partition.leader() < 0 ? "none" : partition.leader(),
                TopicPrinter.brokers(partition.isr()),
                TopicPrinter.brokers(partition.assignment()),
                TopicPrinter.brokers(partition.adding()),
                TopicPrinter.brokers(partition.removing()));
    }

    private static String status(BrokerDescription broker) {
        return broker.leaving() ? "leaving" : "running";
    }

    static String name(DrainState state) {
        return state.name().toLowerCase(Locale.ROOT);
    }

    static void json(
            PrintStream out,
            ClusterReport report,
            ClusterHealth health,
            ReleaseReport releases,
            Map<Integer, DrainState> drained,
            @Nullable List<BrokerUsage> storage) {
        JsonText.print(out, json -> {
            json.writeStartObject();
            for (DrainState state : DrainState.values()) {
                JsonText.writeBrokers(
                        json,
                        name(state),
                        drained.keySet().stream()
                                .filter(id -> drained.get(id) == state)
                                .toList());
            }
            write(json, report, health, releases);
            if (storage != null) {
                UsagePrinter.writeBrokers(json, storage, releases);
            }
            json.writeEndObject();
        });
    }

    private static void write(JsonGenerator json, ClusterReport report, ClusterHealth health, ReleaseReport releases)
            throws IOException {
        ClusterDescription cluster = report.cluster();
        json.writeStringField("clusterId", cluster.clusterId());
        json.writeNumberField("controller", cluster.controller());
        json.writeNumberField("controllerEpoch", cluster.controllerEpoch());
        json.writeNumberField("topics", report.topics());
        json.writeNumberField("partitions", report.partitions());
        json.writeBooleanField("healthy", health.isHealthy());
        json.writeStringField("coordination", health.coordination());
        json.writeArrayFieldStart("problems");
        for (String problem : health.texts()) {
            json.writeString(problem);
        }
        json.writeEndArray();
        json.writeArrayFieldStart("notFsynced");
        for (String topic : report.notFsynced()) {
            json.writeString(topic);
        }
        json.writeEndArray();
        releases.write(json);
        new EnsembleReport(health.ensemble()).write(json);
        json.writeArrayFieldStart("brokers");
        for (BrokerDescription broker : cluster.brokers()) {
            json.writeStartObject();
            json.writeNumberField("id", broker.id());
            json.writeStringField("host", broker.host());
            json.writeNumberField("port", broker.port());
            json.writeStringField("rack", broker.rack());
            json.writeNumberField("incarnation", broker.incarnation());
            json.writeStringField("status", status(broker));
            ClusterReport.Share share = report.share(broker.id());
            json.writeNumberField("leads", share.leads());
            json.writeNumberField("preferred", share.preferred());
            json.writeNumberField("imbalancePercent", share.imbalancePercent());
            json.writeStringField("release", releases.of(broker.id()));
            json.writeEndObject();
        }
        json.writeEndArray();
        for (Map.Entry<ClusterReport.Concern, List<ClusterReport.Place>> entry :
                report.troubled().entrySet()) {
            json.writeArrayFieldStart(entry.getKey().text());
            for (ClusterReport.Place place : entry.getValue()) {
                json.writeStartObject();
                json.writeStringField("topic", place.topic());
                TopicPrinter.writeFields(json, place.partition());
                json.writeEndObject();
            }
            json.writeEndArray();
        }
    }
}
