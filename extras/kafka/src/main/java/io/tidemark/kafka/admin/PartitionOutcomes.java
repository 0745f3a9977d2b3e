package io.tidemark.kafka.admin;

import io.tidemark.controller.PartitionChanges;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.security.Right;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;

/** The outcomes of an election or reassignment request, which the controller decides for each partition. */
final class PartitionOutcomes {
    private final AdminExchange admin;
    private final Map<String, Map<Integer, AdminOutcome>> byTopic = new TreeMap<>();
    private AdminOutcome overall;

    PartitionOutcomes(AdminExchange admin) {
        this.admin = admin;
        this.overall = AdminOutcome.ofChecks(() -> admin.requireOnCluster(Right.ADMIN));
    }

    AdminOutcome overall() {
        return overall;
    }

    Map<String, Map<Integer, AdminOutcome>> byTopic() {
        return byTopic;
    }

    boolean isOk(AdminCommand.Target target) {
        return byTopic.getOrDefault(target.topic(), Map.of())
                .getOrDefault(target.partition(), overall)
                .isOk();
    }

    /** Applies the operation to exactly these partitions. */
    void apply(AdminOperation operation, Collection<AdminCommand.Target> targets, Runnable onDone) {
        // To the controller, partition -1 means a whole topic, and an empty list means the whole cluster.
        List<AdminCommand.Target> valid = new ArrayList<>();
        for (AdminCommand.Target target : targets) {
            if (target.partition() >= 0 && TopicPartition.isValidTopic(target.topic())) {
                valid.add(target);
            } else {
                put(target.topic(), target.partition(), new AdminOutcome(Errors.UNKNOWN_TOPIC_OR_PARTITION, null));
            }
        }
        if (valid.isEmpty()) {
            onDone.run();
            return;
        }
        send(operation, valid, true, () -> {
            if (!overall.isOk()) {
                valid.forEach(
                        target -> put(target.topic(), target.partition(), new AdminOutcome(overall.error(), null)));
            }
            onDone.run();
        });
    }

    /** Applies the operation to all partitions, and omits those that need no change. */
    void applyToAll(AdminOperation operation, ClusterImage image, Runnable onDone) {
        List<AdminCommand.Target> topics = image.topics().stream()
                .map(topic -> new AdminCommand.Target(topic.name(), PartitionChanges.ALL_PARTITIONS, List.of()))
                .toList();
        if (topics.isEmpty()) {
            onDone.run();
        } else {
            // The controller requires explicit targets for an unclean election.
            send(operation, operation == AdminOperation.ELECT_UNCLEAN ? topics : List.of(), false, onDone);
        }
    }

    private void send(
            AdminOperation operation, List<AdminCommand.Target> targets, boolean withUnchanged, Runnable onDone) {
        if (!overall.isOk()) {
            onDone.run();
            return;
        }
        admin.send(admin.command(operation, "", Map.of(), targets), reply -> {
            overall = reply.code() == ErrorCode.AUTHORIZATION_FAILED
                    ? new AdminOutcome(Errors.CLUSTER_AUTHORIZATION_FAILED, reply.message())
                    : AdminOutcome.of(reply);
            for (AdminReply.Result result : reply.results()) {
                if (result.partition() >= 0 && (withUnchanged || result.code() != ErrorCode.NO_CHANGE)) {
                    put(
                            result.topic(),
                            result.partition(),
                            new AdminOutcome(error(operation, result.code()), result.message()));
                }
            }
            onDone.run();
        });
    }

    void put(String topic, int partition, AdminOutcome outcome) {
        byTopic.computeIfAbsent(topic, name -> new TreeMap<>()).put(partition, outcome);
    }

    private static Errors error(AdminOperation operation, ErrorCode code) {
        if (code != ErrorCode.NO_CHANGE && code != ErrorCode.INVALID_REQUEST) {
            return KafkaErrors.ofAdmin(code);
        }
        boolean isUnchanged = code == ErrorCode.NO_CHANGE;
        return switch (operation) {
            case ELECT_PREFERRED -> isUnchanged ? Errors.ELECTION_NOT_NEEDED : Errors.PREFERRED_LEADER_NOT_AVAILABLE;
            case ELECT_UNCLEAN -> isUnchanged ? Errors.ELECTION_NOT_NEEDED : Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE;
            case CANCEL_REASSIGNMENT ->
                isUnchanged ? Errors.NO_REASSIGNMENT_IN_PROGRESS : Errors.INVALID_REPLICA_ASSIGNMENT;
            default -> isUnchanged ? Errors.NONE : Errors.INVALID_REPLICA_ASSIGNMENT;
        };
    }
}
