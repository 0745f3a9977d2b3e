package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.NewTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A topic of one partition with its clients and their {@link History}. It reads the store and the logs itself, because
 * the oracle models only one history of the metadata.
 */
final class RollbackTopic {
    final String name;
    final String log;
    final History history;

    private final SimCluster cluster;
    private final UUID id;
    private final List<SimClient> clients = new ArrayList<>();

    private RollbackTopic(SimCluster cluster, History history) {
        this.cluster = cluster;
        this.history = history;
        this.name = history.topic;
        this.log = name + "-0";
        this.id = UUID.fromString(Json.text(Json.object(entry()), "topicId"));
    }

    /** Returns the topic under load. Its clients must be open. */
    static RollbackTopic underLoad(SimCluster cluster) {
        RollbackTopic topic = new RollbackTopic(cluster, cluster.history());
        topic.clients.addAll(cluster.clients());
        return topic;
    }

    static RollbackTopic create(Scenario scenario, String name, List<Integer> replicas, int minIsr) {
        NewTopic wanted = NewTopic.builder(name)
                .assignment(List.of(replicas))
                .minIsr(minIsr)
                .durability(scenario.cluster.world().parameters().durability())
                .build();
        scenario.await("the creation of " + name, scenario.client.client().createTopic(wanted)::isDone);
        RollbackTopic topic = new RollbackTopic(scenario.cluster, new History(name));
        topic.addClient();
        scenario.await("the metadata of " + name, topic::areClientsOpen);
        return topic;
    }

    /** A second history needs a new client, because an old one ignores the epochs that it has seen before. */
    void addClient() {
        SimClient client = cluster.addClient(history);
        client.open();
        clients.add(client);
    }

    void killClients() {
        clients.forEach(SimClient::kill);
        clients.clear();
    }

    String entry() {
        return cluster.store().text("/brokers/topics/" + name + "/topic");
    }

    String statePath() {
        return "/brokers/topics/" + name + "/" + id + "/partitions/0/state";
    }

    String stateText() {
        return cluster.store().text(statePath());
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

    /** Sends a record from each client that has found the topic. */
    void send() {
        clients.stream().filter(SimClient::isWorking).forEach(client -> client.send(true));
    }

    /** Returns an acknowledged record of each client. */
    List<History.Sent> commit() {
        demand("L-20", cluster.await(30 * SECOND_NS, this::areClientsOpen), "the metadata of " + this);
        return clients.stream().map(this::commit).toList();
    }

    private History.Sent commit(SimClient client) {
        History.Sent record = awaitOutcome(client.send(true));
        // A leader that lacks a producer's last records cannot tell whether the next one is a duplicate.
        if (record.outcome == History.Outcome.UNKNOWN) {
            record = awaitOutcome(client.send(true));
        }
        demand("L-20", record.outcome == History.Outcome.OK, "a write to " + this + ": " + record);
        return record;
    }

    private History.Sent awaitOutcome(History.Sent record) {
        cluster.await(20 * SECOND_NS, () -> record.outcome != History.Outcome.PENDING);
        return record;
    }

    private boolean areClientsOpen() {
        return clients.stream().allMatch(SimClient::isWorking);
    }

    boolean isSettled() {
        SeenRecord state = state();
        return state.leader().broker() >= 0
                && hasLeaderCommitted(state)
                && state.target().isEmpty()
                && state.isr().size() == state.assignment().size()
                && state.isr().stream().allMatch(this::isServing)
                && history.pending() == 0;
    }

    private boolean hasLeaderCommitted(SeenRecord state) {
        return cluster.broker(state.leader().broker()).replicas(id).stream()
                .anyMatch(view -> view.partition() == 0
                        && view.partitionEpoch() == state.partitionEpoch()
                        && view.highWatermark() == view.logEndOffset());
    }

    /** A registration outlives a killed process, so the running one must also have the replica. */
    private boolean isServing(SeenRecord.Member member) {
        SeenBroker process = cluster.oracle().registered().get(member.broker());
        return process != null
                && process.incarnation() == member.incarnation()
                && cluster.broker(member.broker()).replicas(id).stream()
                        .anyMatch(view -> view.partition() == 0 && view.incarnation() == member.incarnation());
    }

    /** Returns the first offset at which two of these brokers have different batches in their files. */
    static OptionalLong firstConflict(String log, List<SimBroker> brokers) {
        Map<Long, SeenBatch> first = new HashMap<>();
        return brokers.stream()
                .flatMap(broker -> broker.batchesOf(log).stream())
                .filter(batch -> !batch.isSameAs(first.computeIfAbsent(batch.base(), base -> batch)))
                .mapToLong(SeenBatch::base)
                .min();
    }

    /**
     * Returns whether an absent replica may have helped to commit either of two conflicting tails (R40). Without a
     * second history, a high watermark above the conflict shows which one it was.
     */
    boolean hasUndecidedConflict(List<SimBroker> reporting) {
        OptionalLong conflict = firstConflict(log, reporting);
        return conflict.isPresent()
                && (cluster.oracle().repairs().hasSecondHistory()
                        || reporting.stream()
                                .flatMap(broker -> broker.replicas(id).stream())
                                .allMatch(view -> view.highWatermark() <= conflict.getAsLong()));
    }

    boolean hasStray() {
        return cluster.brokers().stream()
                .flatMap(broker -> broker.logs().stream())
                .anyMatch(directory -> directory.startsWith(log + ".") && directory.endsWith("-stray"));
    }

    /** Waits for equal replicas, checks the history, and returns the ids of the lost acknowledged records. */
    List<Long> check() {
        return check(false);
    }

    /** Like {@link #check()}, but can let a declared loss cover the records below its offset too. */
    List<Long> check(boolean acceptsAnyOffset) {
        clients.forEach(SimClient::stopSending);
        demand("C-10", cluster.await(30 * SECOND_NS, this::exists), "the topic is kept: " + name);
        demand("L-20", cluster.await(60 * SECOND_NS, this::isSettled), "a full ISR of " + this);
        demand("C-10", cluster.await(10 * SECOND_NS, () -> logs().size() == 1), "equal replicas of " + this);
        List<SeenBatch> batches = logs().get(0);
        List<Long> ids = batches.stream().flatMap(batch -> batch.ids().stream()).toList();
        for (SimClient client : clients) {
            boolean isAtEnd = cluster.await(
                    10 * SECOND_NS,
                    () -> client.positionOf(0) == ids.size() && isTold(history.unreported(client.name, ids), batches));
            demand(
                    "I-17",
                    isAtEnd,
                    client.name + " reads " + ids.size() + " records and reports each loss: position="
                            + client.positionOf(0) + ", unreported=" + history.unreported(client.name, ids) + ", "
                            + this);
        }
        long lossFrom = acceptsAnyOffset ? 0 : state().lossFrom();
        return history.takeLoss(ids, state().lossEpoch() < 0 ? Long.MAX_VALUE : lossFrom).stream()
                .map(record -> record.id)
                .toList();
    }

    /** A consumer may have gone back only for a declared loss, or for a second history that met min ISR (R17). */
    void checkReportedLoss() {
        boolean hasReason =
                state().lossEpoch() >= 0 || cluster.oracle().repairs().hasSecondHistoryAtMinIsr(statePath());
        demand("I-17", hasReason || !history.hasReportedLoss(), "no loss is reported in " + this);
    }

    /** A consumer cannot find a loss if the last lost record that it has read is of an epoch with two leaders (R39). */
    private static boolean isTold(List<History.Delivery> unreported, List<SeenBatch> batches) {
        return unreported.isEmpty()
                || batches.stream()
                        .anyMatch(batch -> batch.epoch()
                                == unreported.get(unreported.size() - 1).epoch());
    }

    private List<List<SeenBatch>> logs() {
        return state().assignment().stream()
                .map(broker -> cluster.broker(broker).batchesOf(log))
                .distinct()
                .toList();
    }

    @Override
    public String toString() {
        return name + " " + stateText();
    }
}
