package io.tidemark.sim;

import static io.tidemark.sim.GroupScenarios.ask;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupsTopic;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** R43: a topic deletes the records that all its groups have committed, and no others. */
final class ConsumedScenarios {
    /** Several samples, even at their longest pause. */
    private static final long SAMPLES_NS = 8 * SECOND_NS;

    void shouldDeleteBehindTheSlowestGroupAcrossCrashesAndARestore(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        jobs.write(10);
        jobs.startReader("slow");
        awaitStart(scenario, jobs, 10);
        StoreBackup backup = RestoreScenarios.backUpBefore(scenario, () -> scenario.alter("retention.ms", "-1"));
        jobs.stopReader("slow");
        jobs.startReader("fast");
        for (SimBroker broker : scenario.cluster.brokers()) {
            jobs.write(10);
            scenario.kill(broker);
            scenario.runFor(SAMPLES_NS);
            scenario.restart(broker);
        }
        RestoreScenarios.restoreRunningCluster(scenario, backup);
        RestoreScenarios.awaitRepair(scenario);
        scenario.runFor(SAMPLES_NS);
        jobs.finish();
    }

    void shouldDeleteNothingWithoutAGroup(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        jobs.write(10);
        ask(scenario, GroupScenarios.commit(scenario, Membership.NONE, 10));
        scenario.runFor(SAMPLES_NS);
        jobs.startReader("first");
        jobs.finish();
    }

    void shouldKeepRecordsForAGroupThatCrashedBeforeItsFirstCommit(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        jobs.write(10);
        ConsumedReader crashing = jobs.startReader("crashing");
        crashing.commits = false;
        scenario.await("its reads", () -> crashing.position == 10);
        jobs.stopReader("crashing");
        jobs.startReader("other");
        scenario.runFor(2 * SAMPLES_NS);
        jobs.finish();
    }

    void shouldDeleteNothingWhileACoordinatorCannotBeAsked(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        jobs.write(10);
        String far = groupAt(scenario, broker -> broker != jobs.leader());
        String near = groupAt(scenario, broker -> broker == jobs.leader());
        SimBroker coordinator = commit(scenario, jobs, far, 0, -1);
        commit(scenario, jobs, near, 10, -1);
        scenario.cut(jobs.leader(), coordinator);
        scenario.runFor(SAMPLES_NS);
        scenario.heal(jobs.leader(), coordinator);
        commit(scenario, jobs, far, 7, -1);
        awaitStart(scenario, jobs, 7);
    }

    // The group has read 20 records in epoch 0, which has only 10 in this log.
    void shouldNotCountAnOffsetWhoseRecordsWereReplaced(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        jobs.write(10);
        int epoch = jobs.state().leaderEpoch();
        SimBroker first = jobs.leader();
        scenario.kill(first);
        scenario.await("another leader", () -> jobs.leader() != first);
        scenario.restart(first);
        jobs.write(20);
        commit(scenario, jobs, "g", 20, epoch);
        scenario.runFor(SAMPLES_NS);
        demand("D-18", jobs.logStart(jobs.leader()) == 0, "the replacing records stay");
        commit(scenario, jobs, "g", 10, epoch);
        awaitStart(scenario, jobs, 10);
    }

    /**
     * The group is reset whenever the leader may sample it, and its consumer starts at once. If that gets
     * the first record, it must get all.
     */
    @Setup(brokers = 4)
    void shouldKeepRecordsForAGroupThatIsResetDuringASample(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        String near = groupAt(scenario, broker -> broker == jobs.leader());
        List<Integer> replicas = scenario.cluster
                .oracle()
                .admin()
                .stateOf(GroupsTopic.NAME, GroupsTopic.partitionOf(near))
                .assignment();
        // It delays other coordinators, but not the group's.
        SimBroker slow = scenario.cluster.brokers().stream()
                .filter(broker -> !replicas.contains(broker.id))
                .findFirst()
                .orElseThrow();
        Consumer consumer = jobs.client.consumer(ConsumerConfig.builder().build());
        consumer.assign(ConsumedWorkload.TOPIC);
        int kept = 0;
        for (int step = 0; step < 12; step++) {
            long start = 2L * step;
            jobs.write(2);
            commit(scenario, jobs, near, start + 2, -1);
            scenario.runFor(step * SECOND_NS / 16);
            // A sample that begins now has the group's offset at once, and then waits for this broker.
            scenario.process(slow).pause(SECOND_NS * 3 / 4);
            scenario.runFor(SECOND_NS / 3);
            commit(scenario, jobs, near, start, -1);
            if (reads(scenario, consumer, start)) {
                kept++;
                scenario.runFor(2 * SECOND_NS);
                demand("D-18", jobs.logStart(jobs.leader()) <= start, "the reset group keeps its records");
            }
            commit(scenario, jobs, near, start + 2, -1);
            awaitStart(scenario, jobs, start + 2);
        }
        demand("D-18", kept > 0, "a reset comes before the deletion");
    }

    void shouldDeleteAlthoughAReaderWithoutAGroupStaysAtTheStart(Scenario scenario) {
        ConsumedWorkload jobs = new ConsumedWorkload(scenario.cluster);
        jobs.write(10);
        commit(scenario, jobs, "g", 10, -1);
        Consumer consumer = jobs.client.consumer(ConsumerConfig.builder().build());
        consumer.assign(ConsumedWorkload.TOPIC);
        for (int reads = 0; reads(scenario, consumer, 0); reads++) {
            demand("L-22", reads < 500, "the records are deleted");
            scenario.runFor(SECOND_NS / 50);
        }
        awaitStart(scenario, jobs, 10);
    }

    private static boolean reads(Scenario scenario, Consumer consumer, long offset) {
        consumer.seek(new TopicPartition(ConsumedWorkload.TOPIC, 0), offset);
        try {
            scenario.await("a record", () -> !consumer.poll(Duration.ZERO).isEmpty());
            return true;
        } catch (OffsetOutOfRangeException deleted) {
            return false;
        }
    }

    private static String groupAt(Scenario scenario, Predicate<SimBroker> isWanted) {
        // The first request creates the groups topic.
        ask(scenario, new GroupRequest.FetchOffsets("g"));
        for (int number = 0; number < GroupsTopic.PARTITIONS; number++) {
            GroupReply found = ask(scenario, new GroupRequest.Find("g" + number));
            if (isWanted.test(GroupScenarios.coordinator(scenario, found))) {
                return "g" + number;
            }
        }
        throw new IllegalStateException("no such broker coordinates groups");
    }

    /** Returns the coordinator. */
    private static SimBroker commit(Scenario scenario, ConsumedWorkload jobs, String group, long offset, int epoch) {
        jobs.onCommit(group, offset);
        GroupOffset at = new GroupOffset(ConsumedWorkload.TOPIC, jobs.topicId(), 0, offset, epoch, "");
        GroupReply reply = ask(scenario, new GroupRequest.Commit(group, Membership.NONE, List.of(at)));
        demand("G-01", reply.code() == ErrorCode.NONE, "the commit is stored: " + reply);
        return GroupScenarios.coordinator(scenario, reply);
    }

    private static void awaitStart(Scenario scenario, ConsumedWorkload jobs, long offset) {
        jobs.await(
                "L-22",
                "the log start " + offset,
                () -> jobs.state().assignment().stream()
                        .map(scenario.cluster::broker)
                        .allMatch(broker -> jobs.logStart(broker) == offset));
    }
}
