package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.text.LogText;
import io.tidemark.tools.system.CommandFailure;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the mistakes in a plan before any part of it starts, because the controller decides each partition alone. */
final class PlanCheck {
    private static final int PROBLEMS_SHOWN_MAX = 10;

    private final Admin admin;
    private final List<Integer> running;
    private final List<String> problems = new ArrayList<>();

    private PlanCheck(Admin admin) {
        this.admin = admin;
        this.running = admin.describeCluster().brokers().stream()
                .filter(broker -> !broker.leaving())
                .map(BrokerDescription::id)
                .toList();
    }

    /** Throws a {@link CommandFailure} that lists the problems, if there are any. */
    static void require(Admin admin, List<PartitionMove> moves) {
        PlanCheck check = new PlanCheck(admin);
        Map<String, List<PartitionMove>> byTopic = moves.stream()
                .collect(Collectors.groupingBy(PartitionMove::topic, LinkedHashMap::new, Collectors.toList()));
        byTopic.forEach((topic, own) -> check.checkTopic(topic, own, byTopic.size() == 1));
        int count = check.problems.size();
        if (count > 0) {
            throw new CommandFailure("nothing was changed: "
                    + check.problems.stream()
                            .limit(PROBLEMS_SHOWN_MAX)
                            .map(LogText::escape)
                            .collect(Collectors.joining("; "))
                    + (count > PROBLEMS_SHOWN_MAX ? "; and " + (count - PROBLEMS_SHOWN_MAX) + " more" : ""));
        }
    }

    private void checkTopic(String topic, List<PartitionMove> moves, boolean isOnly) {
        Map<Integer, List<Integer>> assignments;
        try {
            assignments = admin.describeTopic(topic).partitions().stream()
                    .collect(Collectors.toMap(PartitionDescription::partition, PartitionDescription::assignment));
        } catch (UnknownTopicException | IllegalArgumentException unknown) {
            problems.add("unknown topic: topic=" + topic);
            return;
        } catch (TidemarkException failed) {
            // Reassigning needs no right on the topic, and the controller rejects all of an unknown topic's moves.
            if (isOnly && failed instanceof AuthorizationException) {
                return;
            }
            throw new CommandFailure(
                    "nothing was changed, as the plan cannot be checked: " + failed.getMessage(), failed);
        }
        Set<Integer> seen = new HashSet<>();
        for (PartitionMove move : moves) {
            List<Integer> assignment = assignments.get(move.partition());
            if (assignment == null) {
                problems.add("unknown partition: topic=" + topic + ", partition=" + move.partition() + ", partitions="
                        + assignments.size());
            } else if (seen.add(move.partition())) {
                checkReplicas(move, assignment);
            } else {
                problems.add("a partition is listed twice: partition=" + topic + "-" + move.partition());
            }
        }
    }

    private void checkReplicas(PartitionMove move, List<Integer> assignment) {
        List<Integer> replicas = move.replicas();
        String details = ": partition=" + move.topic() + "-" + move.partition() + ", replicas=" + replicas;
        if (replicas.isEmpty()) {
            problems.add("a partition needs a replica" + details);
        } else if (Set.copyOf(replicas).size() < replicas.size()) {
            problems.add("a broker is named twice" + details);
        }
        replicas.stream()
                .filter(broker -> !running.contains(broker) && !assignment.contains(broker))
                .findFirst()
                .ifPresent(broker -> problems.add("a new replica needs a running broker" + details + ", broker="
                        + broker + ", runningBrokers=" + running));
    }
}
