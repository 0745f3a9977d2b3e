package io.tidemark.kafka.admin;

import io.tidemark.controller.PartitionChanges;
import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ImageWait;
import io.tidemark.kafka.call.ItemSteps;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** The checks and controller commands of one admin request. They have the client's rights and share a deadline. */
final class AdminExchange {
    private static final int REPLICA_WAIT_MAX_MS = 5_000;
    private static final int RETRY_MS = 50;

    private final BrokerView broker;
    private final KafkaCall call;
    private final int timeoutMs;

    /** Without a timeout, a request still gets the controller's decision, but waits for no other broker. */
    private final int brokerWaitMs;

    private final long startNs;

    AdminExchange(BrokerView broker, KafkaCall call, int timeoutMs) {
        this.broker = broker;
        this.call = call;
        this.timeoutMs = timeoutMs > 0 ? timeoutMs : KafkaCall.DEFAULT_TIMEOUT_MS;
        this.brokerWaitMs = Math.max(0, timeoutMs);
        this.startNs = broker.nowNs();
    }

    /** Runs a step for each item, which may throw a {@link Rejection}. Items with the same key get one error. */
    static <T> void forEach(
            Collection<T> items,
            Function<T, String> key,
            BiConsumer<T, Consumer<AdminOutcome>> step,
            BiConsumer<T, AdminOutcome> onOutcome,
            Runnable onDone) {
        Map<String, List<T>> byKey =
                items.stream().collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
        List<List<T>> distinct = List.copyOf(byKey.values());
        ItemSteps.<List<T>, AdminOutcome>runCommands(
                distinct,
                (same, done) -> {
                    AdminOutcome started = same.size() > 1
                            ? new AdminOutcome(Errors.INVALID_REQUEST, "the request names this resource more than once")
                            : AdminOutcome.ofChecks(() -> step.accept(same.get(0), done));
                    if (!started.isOk()) {
                        done.accept(started);
                    }
                },
                outcomes -> {
                    for (int i = 0; i < outcomes.size(); i++) {
                        onOutcome.accept(distinct.get(i).get(0), outcomes.get(i));
                    }
                    onDone.run();
                });
    }

    void requireOnTopic(Right right, String topic) {
        require(right, ResourceType.TOPIC, topic, Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    void requireOnGroup(Right right, String group) {
        require(right, ResourceType.GROUP, group, Errors.GROUP_AUTHORIZATION_FAILED);
    }

    void requireOnCluster(Right right) {
        require(right, ResourceType.CLUSTER, "", Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    private void require(Right right, ResourceType type, String name, Errors error) {
        String denial = call.session().check(right, type, name);
        if (denial != null) {
            throw new Rejection(error, denial);
        }
    }

    /** Returns a topic with its current replication factor. */
    TopicState existingTopic(String name) {
        ClusterImage image = broker.image();
        return image.topic(name)
                .map(topic -> topic.withCurrentFactor(image::partition))
                .orElseThrow(() -> new Rejection(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        "unknown topic: topic=" + LogText.escape(name) + "; check its name"));
    }

    List<BrokerRegistration> runningBrokers() {
        return broker.image().brokers().values().stream()
                .filter(BrokerRegistration::isRunning)
                .toList();
    }

    AdminCommand command(
            AdminOperation operation, String topic, Map<String, String> settings, List<AdminCommand.Target> targets) {
        return new AdminCommand(
                operation.code(), Math.min(brokerWaitMs / 2, REPLICA_WAIT_MAX_MS), topic, settings, targets);
    }

    /** Lets the controller wait for missing brokers for half of the time that the request has left. */
    AdminCommand awaitingBrokers(AdminCommand command) {
        long leftMs = brokerWaitMs - TimeUnit.NANOSECONDS.toMillis(broker.nowNs() - startNs);
        return new AdminCommand(
                command.operation(),
                (int) Math.max(0, leftMs / 2),
                command.topic(),
                command.settings(),
                command.targets());
    }

    /** Runs the checks of a request that only validates, after a short wait for brokers that have just started. */
    void validate(BooleanSupplier lacksBrokers, Runnable checks, Consumer<AdminOutcome> done) {
        ImageWait.until(
                broker, call, image -> !lacksBrokers.getAsBoolean(), () -> done.accept(AdminOutcome.ofChecks(checks)));
    }

    /**
     * Has the controller change a topic, and waits for this broker to see the change and for any new leaders.
     *
     * @param checks select Kafka's code if the controller rejects the command, for which its own are too general
     */
    void changeTopic(AdminCommand command, Runnable checks, BiConsumer<AdminOutcome, AdminReply> onDone) {
        Optional<TopicState> before = broker.image().topic(command.topic());
        send(command, reply -> {
            AdminOutcome outcome = AdminOutcome.of(reply);
            if (reply.code() == ErrorCode.INVALID_REQUEST || reply.code() == ErrorCode.TOO_FEW_BROKERS) {
                AdminOutcome local = AdminOutcome.ofChecks(checks);
                onDone.accept(local.isOk() ? outcome : new AdminOutcome(local.error(), reply.message()), reply);
            } else if (outcome.isOk() && reply.code() != ErrorCode.NO_CHANGE) {
                ImageWait.until(
                        broker,
                        call,
                        image -> !image.topic(command.topic()).equals(before),
                        () -> awaitLeaders(command, reply, before, () -> onDone.accept(outcome, reply)));
            } else {
                onDone.accept(outcome, reply);
            }
        });
    }

    private void awaitLeaders(AdminCommand command, AdminReply reply, Optional<TopicState> before, Runnable task) {
        if (reply.code() == ErrorCode.NONE && command.operation() == AdminOperation.CREATE_TOPIC.code()) {
            LeaderWait.until(broker, call, command.topic(), 0, task);
        } else if (reply.code() == ErrorCode.NONE && command.operation() == AdminOperation.ADD_PARTITIONS.code()) {
            LeaderWait.until(
                    broker,
                    call,
                    command.topic(),
                    before.map(TopicState::partitions).orElse(0),
                    task);
        } else {
            task.run();
        }
    }

    /** Retries while the controller is busy or changing, because many clients would not. */
    void send(AdminCommand command, Consumer<AdminReply> onReply) {
        if (command.targets().size() > PartitionChanges.TARGETS_MAX
                || command.targets().stream()
                        .anyMatch(target -> target.brokers().size() > Short.MAX_VALUE)) {
            onReply.accept(AdminReply.of(
                    ErrorCode.INVALID_REQUEST,
                    "too many partitions or replicas in one request: partitions="
                            + command.targets().size() + ", max=" + PartitionChanges.TARGETS_MAX));
            return;
        }
        call.session().admin(command, reply -> {
            if (!reply.code().retriable()
                    || reply.code() == ErrorCode.UNKNOWN_TOPIC
                    || reply.code() == ErrorCode.TOO_FEW_BROKERS) {
                onReply.accept(reply);
            } else if (TimeUnit.NANOSECONDS.toMillis(broker.nowNs() - startNs) + RETRY_MS < timeoutMs) {
                call.session().schedule(RETRY_MS, () -> send(command, onReply));
            } else {
                onReply.accept(AdminReply.of(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "timed out, and the outcome is unknown: lastFailure=" + reply.message()));
            }
        });
    }
}
