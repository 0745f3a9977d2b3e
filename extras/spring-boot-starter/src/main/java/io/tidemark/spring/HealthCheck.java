package io.tidemark.spring;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerHealth;
import io.tidemark.broker.BrokerState;
import io.tidemark.client.Client;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.ListenerStatus;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.jdbc.Outbox;
import io.tidemark.jdbc.OutboxStatus;
import io.tidemark.log.thread.Runner;
import io.tidemark.statemachine.MachineStatus;
import io.tidemark.statemachine.Replicated;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;

/**
 * The health of the broker or, without one, of the client's cluster, and of the state machines, listeners and outbox.
 * Uses no class of Actuator. Thread-safe.
 */
final class HealthCheck {
    private static final long REPLY_WAIT_MS = 2000;
    private static final int CAUSES_MAX = 32;
    private static final int FAILURES_MAX = 20;
    private static final List<String> WORST_FIRST = List.of("DOWN", "OUT_OF_SERVICE", "DISK_FULL", "UNKNOWN", "UP");

    /** A status code of Actuator, and its details. */
    record Result(String status, Map<String, Object> details) {}

    private final Client client;
    private @Nullable CompletableFuture<ClusterDescription> request;

    private HealthCheck(Client client) {
        this.client = client;
    }

    static Supplier<Result> of(
            ObjectProvider<Broker> brokers,
            ObjectProvider<Client> clients,
            ObjectProvider<Replicated<?, ?>> machines,
            ObjectProvider<ManagedOutbox> outboxes) {
        Supplier<Result> base = of(brokers, clients);
        return () -> withListeners(
                withMachines(
                        withOutbox(base.get(), outboxes.getIfUnique()),
                        machines.stream().map(Replicated::status).toList()),
                clients.stream().flatMap(client -> client.listeners().stream()).toList());
    }

    /** An outage of the backup's store does not count, because the service still has all its records then. */
    static Supplier<Result> withBackup(Supplier<Result> check, ObjectProvider<BackupHealth> backups) {
        return () -> {
            Result base = check.get();
            Map<String, Object> details = new LinkedHashMap<>(base.details());
            backups.stream().flatMap(each -> each.refusal().stream()).forEach(text -> details.put("backup", text));
            return details.containsKey("backup") ? new Result(worse(base.status(), "OUT_OF_SERVICE"), details) : base;
        };
    }

    private static String worse(String first, String second) {
        return WORST_FIRST.indexOf(second) < WORST_FIRST.indexOf(first) ? second : first;
    }

    private static Result withOutbox(Result base, @Nullable ManagedOutbox managed) {
        Outbox outbox = managed == null ? null : managed.outbox();
        if (outbox == null) {
            return base;
        }
        OutboxStatus status = outbox.status();
        List<String> problems = Stream.concat(status.held().stream(), Stream.ofNullable(status.error()))
                .map(Object::toString)
                .toList();
        Map<String, Object> details = new LinkedHashMap<>(base.details());
        details.put(
                "outbox",
                Map.of(
                        "relay",
                        status.isRelay(),
                        "oldestAgeMs",
                        status.oldestAge().toMillis(),
                        "problems",
                        problems,
                        "otherClusters",
                        outbox.otherClusters().stream().map(Object::toString).toList()));
        return new Result(worse(base.status(), problems.isEmpty() ? "UP" : "OUT_OF_SERVICE"), details);
    }

    static Result withListeners(Result base, List<ListenerStatus> listeners) {
        if (listeners.isEmpty()) {
            return base;
        }
        String worst = base.status();
        List<Map<String, Object>> described = new ArrayList<>();
        for (ListenerStatus listener : listeners) {
            worst = worse(
                    worst,
                    switch (listener.state()) {
                        case JOINING, RUNNING, CLOSED -> "UP";
                        case STUCK -> "OUT_OF_SERVICE";
                        case FAILED -> "DOWN";
                    });
            Map<String, Object> details = new LinkedHashMap<>();
            details.put("topic", listener.topic());
            details.put("group", listener.group());
            details.put("state", listener.state().name());
            details.put("partitions", listener.partitions().size());
            details.put(
                    "failures",
                    listener.failures().stream()
                            .sorted(Comparator.comparing(failure -> !failure.stopsPartition()))
                            .limit(FAILURES_MAX)
                            .map(HealthCheck::describe)
                            .toList());
            details.put("omittedFailures", Math.max(0, listener.failures().size() - FAILURES_MAX));
            described.add(details);
        }
        Map<String, Object> details = new LinkedHashMap<>(base.details());
        details.put("listeners", described);
        return new Result(worst, details);
    }

    private static Map<String, Object> describe(ListenerStatus.Failure failure) {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("partition", failure.partition());
        details.put("offset", failure.offset());
        details.put("attempts", failure.attempts());
        details.put("stuck", failure.isStuck());
        details.put("onlyKey", failure.holdsOnlyKey());
        details.put("error", LogText.escape(failure.error()));
        Stream.iterate(failure.error().getCause(), Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .reduce((outer, inner) -> inner)
                .ifPresent(root -> details.put("cause", LogText.escape(root)));
        return details;
    }

    private static Result withMachines(Result base, List<MachineStatus> machines) {
        if (machines.isEmpty()) {
            return base;
        }
        String worst = base.status();
        List<Map<String, Object>> described = new ArrayList<>();
        for (MachineStatus machine : machines) {
            String status = switch (machine.state()) {
                case READY -> "UP";
                case STARTING, RESTORING, REPLAYING, UNAVAILABLE -> "OUT_OF_SERVICE";
                case DIVERGED, STOPPED, CLOSED -> "DOWN";
            };
            worst = worse(worst, status);
            Map<String, Object> details = new LinkedHashMap<>();
            details.put("name", machine.name());
            details.put("state", machine.state().name());
            details.put("reason", machine.reason());
            details.put("lag", machine.lag());
            details.put("leader", machine.isLeader());
            details.put("snapshotOffset", machine.snapshots().lastOffset());
            details.put("snapshotFailures", machine.snapshots().failures());
            described.add(details);
        }
        Map<String, Object> details = new LinkedHashMap<>(base.details());
        details.put("machines", described);
        return new Result(worst, details);
    }

    private static Supplier<Result> of(ObjectProvider<Broker> brokers, ObjectProvider<Client> clients) {
        Broker broker = brokers.getIfUnique();
        if (broker != null) {
            return () -> {
                Client own = clients.getIfUnique();
                return own != null && own.isFailed()
                        ? new Result("DOWN", Map.of("reason", "the client has failed; see the log"))
                        : ofBroker(broker.brokerId(), broker.state(), broker.health(), broker.ensembleMembers());
            };
        }
        Client client = clients.getIfUnique();
        if (client != null) {
            return new HealthCheck(client)::ofCluster;
        }
        return () -> new Result("UNKNOWN", Map.of("reason", "there is no single or primary Broker or Client bean"));
    }

    static Result ofBroker(int brokerId, BrokerState state, BrokerHealth health, List<EnsembleMember> members) {
        // Only a full disk leaves an unhealthy broker ready. Actuator ignores a status that it does not know, so a
        // readiness group with this indicator stays up.
        String unhealthy = health.isReady() ? "DISK_FULL" : "OUT_OF_SERVICE";
        String status = switch (state.status()) {
            case RUNNING, FENCED -> health.isHealthy() ? "UP" : unhealthy;
            case STARTING -> "OUT_OF_SERVICE";
            case FAILED, CLOSED -> "DOWN";
        };
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("brokerId", brokerId);
        details.put("state", state.status().name());
        details.put("reason", health.isHealthy() ? state.reason() : health.reason());
        details.put("ready", health.isReady());
        details.put("readyReason", health.reason());
        if (!members.isEmpty()) {
            details.put(
                    "ensembleMembers",
                    members.stream()
                            .map(member -> Map.of(
                                    "id",
                                    member.id(),
                                    "address",
                                    member.address(),
                                    "state",
                                    member.state().name()))
                            .toList());
        }
        return new Result(status, details);
    }

    private Result ofCluster() {
        String reason;
        try {
            ClusterDescription cluster = request().get(REPLY_WAIT_MS, TimeUnit.MILLISECONDS);
            return new Result(
                    "UP",
                    Map.of(
                            "clusterId",
                            cluster.clusterId(),
                            "brokers",
                            cluster.brokers().size()));
        } catch (TimeoutException e) {
            reason = "no broker has replied: waitedMs=" + REPLY_WAIT_MS;
        } catch (ExecutionException e) {
            reason = String.valueOf(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reason = "the check was interrupted";
        }
        return new Result("DOWN", Map.of("reason", reason));
    }

    /** Checks share the request in flight, whose thread ends at the request timeout or when the client closes. */
    private synchronized CompletableFuture<ClusterDescription> request() {
        if (request == null || request.isDone()) {
            Runner runner = new Runner("tidemark-health");
            CompletableFuture<ClusterDescription> reply = new CompletableFuture<>();
            runner.newThread(() -> reply.complete(client.admin().describeCluster()), () -> {
                        Throwable failure = runner.failure();
                        if (failure != null) {
                            reply.completeExceptionally(failure);
                        }
                    })
                    .start();
            request = reply;
        }
        return request;
    }
}
