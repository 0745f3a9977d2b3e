package io.tidemark.tools.admin;

import io.tidemark.client.BrokerDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The verdict of {@code cluster describe}.
 *
 * @param coordination {@code available} if every broker that reports it has a connected session, {@code unavailable} if
 *     none has, {@code degraded} if some have, or {@code unknown} if none reports it
 * @param problems empty if the cluster is healthy
 */
record ClusterHealth(String coordination, List<String> problems, EnsembleReport ensemble) {
    /** {@code counters} has an entry for each broker that replied. */
    static ClusterHealth of(ClusterReport report, Map<Integer, Map<String, Long>> counters, EnsembleReport ensemble) {
        List<String> problems = new ArrayList<>(ensemble.problems());
        List<Integer> connected = new ArrayList<>();
        List<Integer> disconnected = new ArrayList<>();
        for (BrokerDescription broker : report.cluster().brokers()) {
            Map<String, Long> values = counters.get(broker.id());
            if (values == null) {
                problems.add("cannot read a broker's state: broker=" + broker.id());
            } else if (values.getOrDefault("broker.failed", 0L) > 0) {
                problems.add("a broker has failed: broker=" + broker.id());
            } else {
                Long session = values.get("coordination.connected");
                if (session != null) {
                    (session > 0 ? connected : disconnected).add(broker.id());
                }
                long broken = values.getOrDefault("replicas.broken", 0L);
                if (broken > 0) {
                    problems.add("logs have failed: broker=" + broker.id() + ", replicas=" + broken);
                }
            }
        }
        if (report.cluster().controller() < 0 || report.cluster().brokers().isEmpty()) {
            problems.add("there is no controller");
        }
        report.troubled().forEach((concern, places) -> {
            if (concern != ClusterReport.Concern.REASSIGNING && !places.isEmpty()) {
                problems.add("partitions need attention: " + concern.text() + "=" + places.size());
            }
        });
        problems.addAll(
                TopicPrinter.offlineLines(report.troubled().getOrDefault(ClusterReport.Concern.OFFLINE, List.of())));
        if (disconnected.isEmpty()) {
            return new ClusterHealth(connected.isEmpty() ? "unknown" : "available", List.copyOf(problems), ensemble);
        }
        problems.add(
                0,
                "no connection to the coordination service: brokers=" + TopicPrinter.brokers(disconnected)
                        + "; the state shown may be stale");
        return new ClusterHealth(connected.isEmpty() ? "unavailable" : "degraded", List.copyOf(problems), ensemble);
    }

    boolean isHealthy() {
        return problems.isEmpty();
    }
}
