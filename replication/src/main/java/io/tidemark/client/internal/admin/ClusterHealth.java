package io.tidemark.client.internal.admin;

import io.tidemark.client.BrokerDescription;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ReplicaNotice;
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
 */
public record ClusterHealth(String coordination, List<Problem> problems, List<EnsembleMember> ensemble) {
    private static final int NAMES_MAX = 10;

    /** In rising order. */
    public enum Severity {
        /** The cluster is healthy. A rolling restart, which waits for that after each broker, may cause a warning. */
        WARNING,
        /** A log is corrupt. Neither waiting nor a restart helps. */
        CORRUPTION,
        ERROR
    }

    /** One line of the verdict. */
    public record Problem(Severity severity, String text) {}

    /** {@code counters} has an entry for each broker that replied. */
    public static ClusterHealth of(
            ClusterReport report, Map<Integer, Map<String, Long>> counters, List<EnsembleMember> ensemble) {
        List<Problem> problems = new ArrayList<>();
        counters.values().stream()
                .flatMap(values -> values.keySet().stream())
                .filter(name -> name.startsWith(AdminSettings.PROBLEM_PREFIX))
                .forEach(name -> problems.add(error(name.substring(AdminSettings.PROBLEM_PREFIX.length()))));
        for (EnsembleMember member : ensemble) {
            if (member.state().isMissing()) {
                problems.add(error("a member of the embedded ZooKeeper is "
                        + member.state().name().toLowerCase(Locale.ROOT) + ": member=" + member.id() + ", address="
                        + member.address() + ", members=" + ensemble.size() + ", majority="
                        + (ensemble.size() / 2 + 1)));
            }
        }
        List<Integer> connected = new ArrayList<>();
        List<Integer> disconnected = new ArrayList<>();
        for (BrokerDescription broker : report.cluster().brokers()) {
            Map<String, Long> values = counters.get(broker.id());
            if (values == null) {
                problems.add(error("cannot read a broker's state: broker=" + broker.id() + ", address=" + broker.host()
                        + ":" + broker.port()));
            } else if (values.getOrDefault("broker.failed", 0L) > 0) {
                problems.add(error("a broker has failed: broker=" + broker.id()));
            } else {
                Long session = values.get("coordination.connected");
                if (session != null) {
                    (session > 0 ? connected : disconnected).add(broker.id());
                }
                long broken = values.getOrDefault("replicas.broken", 0L)
                        - ReplicaNotice.decode(ReplicaNotice.Kind.FAILED, broker.id(), values)
                                .size();
                if (broken > 0) {
                    problems.add(error("logs have failed: broker=" + broker.id() + ", replicas=" + broken
                            + "; its log has the causes"));
                }
                addDisk(broker.id(), values, problems);
                if (values.getOrDefault("certificate.expiry.seconds", 0L) < 0) {
                    problems.add(error("a certificate has expired or is not valid yet: broker=" + broker.id()));
                }
            }
        }
        // A broker that replies without a registration shows that others may run without one too, as in a repair.
        String absence = report.shares().keySet().containsAll(counters.keySet()) ? "down" : "not registered";
        report.brokers().stream()
                .filter(id -> !report.shares().containsKey(id))
                .forEach(id -> problems.add(error("a broker is " + absence + ": broker=" + id)));
        addDisagreement("retention.ms", counters, problems);
        addDisagreement("retention.bytes", counters, problems);
        if (!report.shares().containsKey(report.cluster().controller())) {
            problems.add(error("there is no controller"));
        }
        boolean isAnyFull = counters.values().stream().anyMatch(ClusterHealth::isFull);
        addPartitions(report, addNotices(counters, problems), isAnyFull, problems);
        if (disconnected.isEmpty()) {
            return new ClusterHealth(connected.isEmpty() ? "unknown" : "available", List.copyOf(problems), ensemble);
        }
        problems.add(
                0,
                error("no connection to the coordination service: brokers="
                        + disconnected.stream().map(String::valueOf).collect(Collectors.joining(","))
                        + "; the state shown may be stale"));
        return new ClusterHealth(connected.isEmpty() ? "unavailable" : "degraded", List.copyOf(problems), ensemble);
    }

    private static void addDisk(int broker, Map<String, Long> counters, List<Problem> problems) {
        String advice = ": broker=" + broker + "; free space on it or enlarge it, lower its reserve.bytes, or lower"
                + " retention.bytes of the largest topic, which its health and 'tidemark topic list --long' show";
        if (isFull(counters)) {
            problems.add(error("a broker's disk is full, so it rejects writes" + advice));
        } else if (counters.getOrDefault("disk.nearly.full", 0L) > 0) {
            problems.add(new Problem(Severity.WARNING, "a broker's disk is nearly full" + advice));
        }
    }

    private static boolean isFull(Map<String, Long> counters) {
        return counters.getOrDefault("disk.low", 0L) > 0;
    }

    /** Returns the notices of corruption. */
    private static List<ReplicaNotice> addNotices(Map<Integer, Map<String, Long>> counters, List<Problem> problems) {
        List<ReplicaNotice> corrupt = new ArrayList<>();
        new TreeMap<>(counters).forEach((broker, values) -> {
            List<ReplicaNotice> logs = ReplicaNotice.corruptLogs(broker, values);
            if (!logs.isEmpty()) {
                problems.add(new Problem(Severity.CORRUPTION, corruption(logs)));
                corrupt.addAll(logs);
            }
            List<ReplicaNotice> evicted = ReplicaNotice.decode(ReplicaNotice.Kind.EVICTED, broker, values);
            if (!evicted.isEmpty()) {
                problems.add(new Problem(
                        Severity.WARNING,
                        "a preferred leader does not lead, because it has deleted older records that other replicas"
                                + " keep: broker=" + broker + ", partitions="
                                + firstOf(evicted.stream()
                                        .map(ReplicaNotice::name)
                                        .toList())
                                + "; give all brokers the same data.bytes.max and default retention. Those records"
                                + " stay until a retention deletes them, or until you give them up with"
                                + " 'tidemark topic elect-preferred --delete-older-records'"));
            }
        });
        return corrupt;
    }

    /** Describes the corrupt logs of one broker. */
    static String corruption(List<ReplicaNotice> logs) {
        return "a log is corrupt, and no other replica can replace it: broker="
                + logs.get(0).broker() + ", partitions="
                + firstOf(logs.stream()
                        .map(log -> log.name()
                                + (log.kind() == ReplicaNotice.Kind.FAILED
                                        ? " (not readable)"
                                        : " up to offset " + (log.toOffset() - 1)))
                        .toList())
                + "; start any replica that is down. If none gets in sync, stop this broker, restore the segment or"
                + " run 'tidemark log salvage DATA_DIR/" + logs.get(0).name() + "'"
                + (logs.size() > 1 ? " and the same for the others" : "") + ", and start it again";
    }

    private static void addPartitions(
            ClusterReport report, List<ReplicaNotice> corrupt, boolean isAnyFull, List<Problem> problems) {
        report.troubled().forEach((concern, places) -> {
            if (concern != ClusterReport.Concern.REASSIGNING && !places.isEmpty()) {
                problems.add(new Problem(
                        severityOf(places, corrupt),
                        "partitions need attention: " + concern.text() + "=" + places.size()));
            }
        });
        List<ClusterReport.Place> offline = report.troubled().getOrDefault(ClusterReport.Concern.OFFLINE, List.of());
        // An offline partition has its own reason, and a lower min ISR would not help it.
        List<ClusterReport.Place> below =
                report.troubled().getOrDefault(ClusterReport.Concern.BELOW_MIN_ISR, List.of()).stream()
                        .filter(place -> !report.cluster().isOffline(place.partition()))
                        .toList();
        if (!below.isEmpty()) {
            List<String> topics =
                    below.stream().map(ClusterReport.Place::topic).distinct().toList();
            problems.add(new Problem(
                    severityOf(below, corrupt),
                    "topics reject writes with acks ALL: " + firstOf(topics)
                            + (isAnyFull ? "; free space on the full disks" : "; start the missing brokers")
                            + ", or lower min.isr"));
        }
        // Without any registration, each reason would advise to start brokers, also those that have just replied.
        if (!report.shares().isEmpty()) {
            Severity severity = severityOf(offline, corrupt);
            offlineLines(offline).forEach(line -> problems.add(new Problem(severity, line)));
        }
    }

    /** A corrupt only copy keeps followers from catching up, and a failed one also keeps its partition offline. */
    private static Severity severityOf(List<ClusterReport.Place> places, List<ReplicaNotice> corrupt) {
        boolean isExplained = places.stream()
                .allMatch(place -> corrupt.stream()
                        .anyMatch(log -> log.topic().equals(place.topic())
                                && log.partition() == place.partition().partition()
                                && (log.kind() == ReplicaNotice.Kind.FAILED
                                        || log.broker() == place.partition().leader())));
        return isExplained ? Severity.CORRUPTION : Severity.ERROR;
    }

    private static Problem error(String text) {
        return new Problem(Severity.ERROR, text);
    }

    private static void addDisagreement(String key, Map<Integer, Map<String, Long>> counters, List<Problem> problems) {
        Map<Long, List<String>> brokers = new TreeMap<>();
        new TreeMap<>(counters).forEach((id, values) -> {
            if (values.containsKey(key)) {
                brokers.computeIfAbsent(values.get(key), value -> new ArrayList<>())
                        .add(id.toString());
            }
        });
        if (brokers.size() > 1) {
            problems.add(new Problem(
                    Severity.WARNING,
                    "the brokers' defaults of " + key + " differ, so some keep fewer records: "
                            + brokers.entrySet().stream()
                                    .map(same -> same.getKey() + " on brokers " + firstOf(same.getValue()))
                                    .collect(Collectors.joining("; "))
                            + "; give all brokers the same value"));
        }
    }

    public boolean isHealthy() {
        return isAtWorst(Severity.WARNING);
    }

    public boolean isAtWorst(Severity severity) {
        return problems.stream().allMatch(problem -> problem.severity().compareTo(severity) <= 0);
    }

    public List<String> texts() {
        return problems.stream().map(Problem::text).toList();
    }

    /** Returns those of the {@link #texts} that leave the cluster healthy. */
    public List<String> warnings() {
        return problems.stream()
                .filter(problem -> problem.severity() == Severity.WARNING)
                .map(Problem::text)
                .toList();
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
