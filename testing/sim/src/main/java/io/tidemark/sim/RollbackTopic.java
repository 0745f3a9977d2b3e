package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.NewTopic;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.SteppedClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A topic of one partition that remembers its acknowledged records. It reads the store and the logs itself, because the
 * oracle models only one history of the metadata.
 */
final class RollbackTopic {
    final String name;

    /** The offsets of the values that were acknowledged with acks ALL. */
    final Map<String, Long> acknowledged = new LinkedHashMap<>();

    private final Scenario scenario;
    private final UUID id;
    private int sent;

    RollbackTopic(Scenario scenario, SteppedClient client, String name, List<Integer> replicas, int minIsr) {
        this.scenario = scenario;
        this.name = name;
        NewTopic topic = NewTopic.builder(name)
                .assignment(List.of(replicas))
                .minIsr(minIsr)
                .build();
        scenario.await("the creation of " + name, client.createTopic(topic)::isDone);
        this.id = UUID.fromString(Json.text(Json.object(entry()), "topicId"));
    }

    String entry() {
        return scenario.cluster.store().text("/brokers/topics/" + name + "/topic");
    }

    String statePath() {
        return "/brokers/topics/" + name + "/" + id + "/partitions/0/state";
    }

    String stateText() {
        return scenario.cluster.store().text(statePath());
    }

    boolean exists() {
        return entry().contains("\"topicId\":\"" + id) && !stateText().isEmpty();
    }

    SeenRecord state() {
        return SeenRecord.parse(stateText());
    }

    boolean isHeld() {
        return exists() && state().isHeld();
    }

    /** Sends a record, unless the client finds no such topic within a second. */
    CompletableFuture<?> send(SteppedClient client) {
        boolean isKnown = scenario.cluster.await(SECOND_NS, () -> {
            client.follow(name);
            return client.partitions(name) != null;
        });
        if (!isKnown) {
            return CompletableFuture.failedFuture(new IllegalStateException("unknown topic: " + name));
        }
        String value = name + "-" + sent++;
        ProducerConfig config =
                ProducerConfig.builder().blockTimeout(Duration.ZERO).build();
        return client.producer(config)
                .send(name, null, value.getBytes(UTF_8))
                .thenAccept(result -> acknowledged.put(value, result.offset()));
    }

    void commit(SteppedClient client) {
        scenario.await("the metadata of " + name, () -> {
            client.follow(name);
            return client.partitions(name) != null;
        });
        CompletableFuture<?> result = send(client);
        boolean isDone = scenario.cluster.await(30 * SECOND_NS, result::isDone);
        demand("L-20", isDone && !result.isCompletedExceptionally(), "a write to " + this + ": " + result);
    }

    boolean isSettled() {
        SeenRecord state = state();
        return state.leader().broker() >= 0
                && state.target().isEmpty()
                && state.isr().size() == state.assignment().size();
    }

    /** Returns whether two of these brokers have different batches at one offset in their files. */
    boolean hasConflict(List<SimBroker> brokers) {
        Map<Long, SeenBatch> first = new HashMap<>();
        return brokers.stream()
                .flatMap(broker -> broker.batchesOf(name + "-0").stream())
                .anyMatch(batch -> !batch.isSameAs(first.computeIfAbsent(batch.base(), base -> batch)));
    }

    boolean hasStray() {
        return scenario.cluster.brokers().stream()
                .flatMap(broker -> broker.logs().stream())
                .anyMatch(log -> log.startsWith(name + "-0.") && log.endsWith("-stray"));
    }

    /** Waits for equal replicas, and returns the acknowledged values that they lack. These need a declared loss. */
    Set<String> check() {
        return check(false);
    }

    Set<String> check(boolean acceptsAnyOffset) {
        demand("C-10", scenario.cluster.await(30 * SECOND_NS, this::exists), "the topic is kept: " + name);
        demand("L-20", scenario.cluster.await(60 * SECOND_NS, this::isSettled), "a full ISR of " + this);
        boolean areEqual = scenario.cluster.await(10 * SECOND_NS, () -> areOpen() && logs().size() == 1);
        demand("C-10", areEqual, "equal replicas of " + this + ": " + logs());
        List<String> log = logs().get(0);
        Map<String, Long> lost = new TreeMap<>(acknowledged);
        lost.entrySet()
                .removeIf(ack -> ack.getValue() < log.size()
                        && log.get(ack.getValue().intValue()).equals(ack.getKey()));
        SeenRecord state = state();
        boolean isDeclared = lost.values().stream()
                .allMatch(offset -> state.lossEpoch() >= 0 && (acceptsAnyOffset || state.lossFrom() <= offset));
        demand("C-10", isDeclared, "a declared loss of " + lost + " in " + this);
        demand("I-19", Set.copyOf(log).size() == log.size(), "no duplicates in " + log);
        return lost.keySet();
    }

    private boolean areOpen() {
        return state().assignment().stream()
                .noneMatch(
                        broker -> scenario.cluster.broker(broker).replicas(id).isEmpty());
    }

    private List<List<String>> logs() {
        return state().assignment().stream()
                .map(broker -> scenario.cluster.broker(broker).replicas(id).stream()
                        .flatMap(view -> view.log().read(0, 10_000).stream())
                        .map(record -> new String(Objects.requireNonNull(record.value()), UTF_8))
                        .toList())
                .distinct()
                .toList();
    }

    @Override
    public String toString() {
        return name + " " + stateText();
    }
}
