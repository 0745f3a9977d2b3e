package io.tidemark.tools.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.backup.Backup;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.metrics.Metric;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.statemachine.Replicated;
import io.tidemark.tools.compat.SampleAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Generates the manual's tables of metrics from their help texts. */
final class MetricTables {
    private static final String HEADER = "| Name | Type | Meaning |\n|---|---|---|\n";
    private static final String COUNTERS = "counters";

    /** Each table starts at a constant, and has those that are declared after it. */
    private static final NavigableMap<MetricName, String> STARTS = new TreeMap<>(Map.of(
            MetricName.BROKER_FAILED, COUNTERS,
            MetricName.RECORDS_IN, "traffic",
            MetricName.BROKER_RUNNING, "cluster",
            MetricName.GROUPS_REMOVED, "groups",
            MetricName.CONNECTIONS_OPEN, "resources",
            MetricName.PRODUCER_RECORDS_SENT, "clients",
            MetricName.LISTENER_RECORDS_HANDLED, "listeners"));

    private MetricTables() {}

    static Map<String, String> generate(Path directory) throws IOException {
        Map<String, String> tables = new HashMap<>();
        Set<String> counters = new TreeSet<>();
        for (MetricName metric : MetricName.values()) {
            String table = STARTS.floorEntry(metric).getValue();
            tables.merge(table, row(metric.key(), metric.labels(), metric.type(), metric.help()), String::concat);
            // The broker below has no certificate.
            if (table.equals(COUNTERS) && metric != MetricName.CERTIFICATE_EXPIRY_SECONDS) {
                counters.add(metric.key());
            }
        }
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(1)
                .lanes(1)
                .dataDirectory(directory.resolve("broker"))
                .coordination("local:")
                .build();
        try (Broker broker = Broker.start(config);
                Replicated<String, String> host = new SampleAccount(directory.resolve("account.db")).start(broker);
                Client client = broker.client();
                Backup backup = Backup.builder(Files.createDirectories(directory.resolve("backup"))
                                .toString())
                        .workDirectory(directory)
                        .start(client)) {
            assertEquals(new TreeSet<>(broker.counters().keySet()), counters, "declare counters first in MetricName");
            for (Metric metric : host.metrics()) {
                Set<String> labels = new TreeSet<>(metric.labels().keySet());
                tables.merge("machines", row(metric.name(), labels, metric.type(), metric.help()), String::concat);
            }
            for (Metric metric : backup.metrics()) {
                tables.merge("backup", row(metric.name(), Set.of(), metric.type(), metric.help()), String::concat);
            }
        }
        tables.replaceAll((name, rows) -> HEADER + rows);
        return tables;
    }

    private static String row(String name, Collection<String> labels, Metric.Type type, String help) {
        String series = labels.isEmpty() ? name : name + "{" + String.join(",", labels) + "}";
        return "| `%s` | %s | %s |\n".formatted(series, type.name().toLowerCase(Locale.ROOT), help);
    }
}
