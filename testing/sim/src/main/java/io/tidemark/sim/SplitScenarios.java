package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Acks;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupsTopic;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * R39: a broker that has missed the changes after a backup starts alone on the restored store, and leads. These
 * scenarios have a topic and checks of their own, because the oracle models only one history.
 */
final class SplitScenarios {
    private static final String TOPIC = "split";

    /** Both sides crash before they checkpoint a high watermark. */
    void shouldAskBeforeItDropsRecordsOfTheSameEpoch() {
        try (Scenario scenario = new Scenario(2, 2, 1)) {
            SimBroker alone = split(scenario, Acks.ALL);
            scenario.runFor(5 * SECOND_NS);
            scenario.await("a reply", scenario.cluster.addClient().client().electUnclean(TOPIC)::isDone);
            boolean isHeld = scenario.cluster.store().entries().values().stream()
                    .anyMatch(entry -> entry.valueText().contains("2 records from offset 1 that may be committed"));
            demand("C-10", isHeld, "the partition waits for consent, and no election replaces that");
            RestoreFaults.decide(scenario.cluster, Set.of());
            expectFirstSide(scenario);
            demand("C-10", alone.logs().stream().anyMatch(name -> name.endsWith("-stray")), "the other side is kept");
        }
    }

    void shouldQuarantineAReportedLogThatTheOperatorGivesUp() {
        try (Scenario scenario = new Scenario(2, 2, 1)) {
            SimBroker alone = split(scenario, Acks.ALL);
            scenario.runFor(5 * SECOND_NS);
            RestoreFaults.decide(scenario.cluster, Set.of(alone.id));
            expectFirstSide(scenario);
        }
    }

    /** Below min ISR, the second side commits nothing. */
    void shouldPreferCommittedRecordsToALaterEpoch() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            split(scenario, Acks.LEADER);
            expectFirstSide(scenario);
        }
    }

    /** R38: the backup lacks the groups' topic, so each side creates one. Only an operator may give one up. */
    void shouldAskWhichOfTwoGroupsTopicsToKeep() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimCluster cluster = scenario.cluster;
            StoreBackup backup = StoreBackup.of(cluster);
            SimBroker alone = scenario.replica(0, scenario.leader(), scenario.controller());
            scenario.kill(alone);
            scenario.awaitUnregistered(alone);
            GroupOffset offset =
                    new GroupOffset(SimClient.TOPIC, cluster.oracle().admin().idOf(SimClient.TOPIC), 0, 7, -1, "");
            GroupScenarios.ask(scenario, new GroupRequest.Commit("g", GroupRequest.Membership.NONE, List.of(offset)));
            scenario.runFor(SECOND_NS);
            cluster.brokers().forEach(SimBroker::kill);
            cluster.oracle().repairs().beginSplit();
            RestoreScenarios.restoreRunningCluster(scenario, backup);
            scenario.start(alone);
            var unused = cluster.addClient().client().group(new GroupRequest.FetchOffsets("g"));
            String topicKey = "/brokers/topics/" + GroupsTopic.NAME + "/topic";
            scenario.await(
                    "a second topic", () -> !cluster.store().text(topicKey).isEmpty());
            String secondId = Json.text(Json.object(cluster.store().text(topicKey)), "topicId");
            scenario.runFor(SECOND_NS);

            cluster.brokers().stream().filter(broker -> broker != alone).forEach(scenario::start);
            RestoreScenarios.awaitReason(scenario, alone, "two topics have one name");
            RestoreFaults.decide(cluster, Set.of(), List.of(secondId));
            RestoreScenarios.awaitRepair(scenario);
            GroupReply stored = GroupScenarios.ask(scenario, new GroupRequest.FetchOffsets("g"));
            demand("C-10", stored.offsets().equals(List.of(offset)), "the first side's offsets: " + stored);
        }
    }

    /** Returns the broker of the second side. With acks ALL, the first side also writes in a new epoch. */
    private static SimBroker split(Scenario scenario, Acks secondSide) {
        SimCluster cluster = scenario.cluster;
        int brokers = cluster.brokers().size();
        scenario.await("created", scenario.client.client().createTopic(TOPIC, 1, brokers, brokers - 1, false)::isDone);
        send(scenario, Acks.ALL, "both");
        scenario.runFor(SECOND_NS);
        StoreBackup backup = StoreBackup.of(cluster);
        SimBroker leader = cluster.broker(
                cluster.oracle().admin().stateOf(TOPIC, 0).leader().broker());
        SimBroker alone = cluster.broker(leader.id % brokers + 1);
        scenario.kill(alone);
        if (secondSide == Acks.ALL) {
            scenario.kill(leader);
            scenario.awaitUnregistered(alone);
            scenario.restart(leader);
        }
        send(scenario, Acks.ALL, "a", "b", "c");
        scenario.runFor(SECOND_NS / 10);
        cluster.brokers().forEach(SimBroker::kill);
        cluster.oracle().repairs().beginSplit();
        RestoreScenarios.restoreRunningCluster(scenario, backup);
        scenario.start(alone);
        send(scenario, secondSide, "x", "y");
        alone.kill();
        cluster.brokers().stream().filter(broker -> broker != alone).forEach(scenario::start);
        scenario.await("the fence", () -> cluster.store().state() == SimStore.State.IMPORTING);
        scenario.start(alone);
        return alone;
    }

    /** Uses a new client, because an old one would ignore epochs that it has seen before. */
    private static void send(Scenario scenario, Acks acks, String... values) {
        SteppedClient client = scenario.cluster.addClient().client();
        scenario.await("metadata", () -> {
            client.follow(TOPIC);
            return client.partitions(TOPIC) != null;
        });
        Producer producer = client.producer(ProducerConfig.builder()
                .acks(acks)
                .idempotent(false)
                .blockTimeout(Duration.ZERO)
                .build());
        for (String value : values) {
            var sent = producer.send(TOPIC, null, value.getBytes(UTF_8));
            scenario.await("the acknowledgement of " + value, () -> sent.isDone() && !sent.isCompletedExceptionally());
        }
    }

    private static void expectFirstSide(Scenario scenario) {
        scenario.runFor(10 * SECOND_NS);
        for (SimBroker broker : scenario.cluster.brokers()) {
            List<String> found = broker
                    .replicas(scenario.cluster.oracle().admin().idOf(TOPIC))
                    .stream()
                    .flatMap(view -> view.log().read(0, 100).stream())
                    .map(record -> new String(Objects.requireNonNull(record.value()), UTF_8))
                    .toList();
            demand("C-10", found.equals(List.of("both", "a", "b", "c")), "broker " + broker.id + " has " + found);
        }
    }
}
