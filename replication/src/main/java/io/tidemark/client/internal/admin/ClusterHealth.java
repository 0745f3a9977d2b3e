package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerDescription;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.wire.AdminSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The verdict of {@code cluster describe} and of the status page.
 *
 * @param coordination {@code available} if every broker that reports it has a connected session, {@code unavailable} if
 *     none has, {@code degraded} if some have, or {@code unknown} if none reports it
 * @param problems only {@linkplain #isWarning warnings} if the cluster is healthy
 */
public record ClusterHealth(String coordination, List<String> problems, List<EnsembleMember> ensemble) {
    private static final int NAMES_MAX = 10;
    private static final String DEFAULTS_DIFFER = "the brokers' defaults of ";

    /** {@code counters} has an entry for each broker that replied. */
    public static ClusterHealth of(
            ClusterReport report, Map<Integer, Map<String, Long>> counters, List<EnsembleMember> ensemble) {
        List<String> problems = new ArrayList<>();
        counters.values().stream()
                .flatMap(values -> values.keySet().stream())
                .filter(name -> name.startsWith(AdminSettings.PROBLEM_PREFIX))
                .forEach(name -> problems.add(name.substring(AdminSettings.PROBLEM_PREFIX.length())));
        for (EnsembleMember member : ensemble) {
            if (member.state().isMissing()) {
                problems.add("a member of the embedded ZooKeeper is "
                        + member.state().name().toLowerCase(Locale.ROOT) + ": member=" + member.id() + ", address="
                        + member.address() + ", members=" + ensemble.size() + ", majority="
                        + (ensemble.size() / 2 + 1));
            }
        }
        List<Integer> connected = new ArrayList<>();
        List<Integer> disconnected = new ArrayList<>();
        for (BrokerDescription broker : report.cluster().brokers()) {
            Map<String, Long> values = counters.get(broker.id());
            if (values == null) {
                problems.add("cannot read a broker's state: broker=" + broker.id() + ", address=" + broker.host() + ":"
                        + broker.port());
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
                if (values.getOrDefault("certificate.expiry.seconds", 0L) < 0) {
                    problems.add("a certificate has expired or is not valid yet: broker=" + broker.id());
                }
            }
        }
        // A broker that replies without a registration shows that others may run without one too, as in a repair.
        String absence = report.shares().keySet().containsAll(counters.keySet()) ? "down" : "not registered";
        report.brokers().stream()
                .filter(id -> !report.shares().containsKey(id))
                .forEach(id -> problems.add("a broker is " + absence + ": broker=" + id));
        addDisagreement("retention.ms", counters, problems);
        addDisagreement("retention.bytes", counters, problems);
        if (!report.shares().containsKey(report.cluster().controller())) {
            problems.add("there is no controller");
        }
        addPartitions(report, problems);
        if (disconnected.isEmpty()) {
            return new ClusterHealth(connected.isEmpty() ? "unknown" : "available", List.copyOf(problems), ensemble);
        }
        problems.add(
                0,
                "no connection to the coordination service: brokers="
                        + disconnected.stream().map(String::valueOf).collect(Collectors.joining(","))
                        + "; the state shown may be stale");
        return new ClusterHealth(connected.isEmpty() ? "unavailable" : "degraded", List.copyOf(problems), ensemble);
    }

    private static void addPartitions(ClusterReport report, List<String> problems) {
        report.troubled().forEach((concern, places) -> {
            if (concern != ClusterReport.Concern.REASSIGNING && !places.isEmpty()) {
                problems.add("partitions need attention: " + concern.text() + "=" + places.size());
            }
        });
        List<String> unwritable =
                report.troubled().getOrDefault(ClusterReport.Concern.BELOW_MIN_ISR, List.of()).stream()
                        .map(ClusterReport.Place::topic)
                        .distinct()
                        .toList();
        if (!unwritable.isEmpty()) {
            problems.add("topics reject writes with acks ALL: " + firstOf(unwritable)
                    + "; start the missing brokers, or lower min.isr");
        }
        // Without any registration, each reason would advise to start brokers, also those that have just replied.
        if (!report.shares().isEmpty()) {
            problems.addAll(offlineLines(report.troubled().getOrDefault(ClusterReport.Concern.OFFLINE, List.of())));
        }
    }

    /** Brokers up to release 0.6 do not report their defaults. */
    private static void addDisagreement(String key, Map<Integer, Map<String, Long>> counters, List<String> problems) {
        Map<Long, List<String>> brokers = new TreeMap<>();
        new TreeMap<>(counters).forEach((id, values) -> {
            if (values.containsKey(key)) {
                brokers.computeIfAbsent(values.get(key), value -> new ArrayList<>())
                        .add(id.toString());
            }
        });
        if (brokers.size() > 1) {
            problems.add(DEFAULTS_DIFFER + key + " differ, so some keep fewer records: "
                    + brokers.entrySet().stream()
                            .map(same -> same.getKey() + " on brokers " + firstOf(same.getValue()))
                            .collect(Collectors.joining("; "))
                    + "; give all brokers the same value");
        }
    }

    public boolean isHealthy() {
        return problems.stream().allMatch(ClusterHealth::isWarning);
    }

    /** Defaults differ while they change in a rolling restart, which waits for a healthy cluster after each broker. */
    public static boolean isWarning(String problem) {
        return problem.startsWith(DEFAULTS_DIFFER);
    }

    /** Returns one line for each reason why some of the partitions are offline. */
    public static List<String> offlineLines(List<ClusterReport.Place> places) {
        Map<String, List<String>> names = new LinkedHashMap<>();
        for (ClusterReport.Place place : places) {
            names.computeIfAbsent(place.partition().offlineReason(), reason -> new ArrayList<>())
                    .add(place.topic() + "-" + place.partition().partition());
        }
        names.remove("");
        return names.entrySet().stream()
                .map(entry -> "no leader for " + firstOf(entry.getValue()) + ": " + entry.getKey())
                .toList();
    }

    private static String firstOf(List<String> names) {
        int shown = Math.min(names.size(), NAMES_MAX);
        return String.join(", ", names.subList(0, shown))
                + (shown < names.size() ? " and " + (names.size() - shown) + " more" : "");
    }
}
