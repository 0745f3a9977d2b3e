package io.tidemark.sim;

import static io.tidemark.sim.GroupScenarios.GROUP;
import static io.tidemark.sim.GroupScenarios.ask;
import static io.tidemark.sim.GroupScenarios.commit;
import static io.tidemark.sim.GroupScenarios.committed;
import static io.tidemark.sim.GroupScenarios.coordinator;
import static io.tidemark.sim.GroupScenarios.offset;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupsTopic;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link GroupScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class GroupScenariosTest {
    @Test
    @Setup(fsynced = true)
    void shouldKeepCommitsAndDeletionsOfAFsyncedTopicWhenAllBrokersLosePower(Scenario scenario) {
        // The second commit is a reset to an earlier offset.
        for (long offset : new long[] {7, 3}) {
            acknowledgeAndLosePower(scenario, commit(scenario, Membership.NONE, offset));
            demand("G-01", committed(scenario) == offset, "the offset survives");
        }
        for (GroupRequest deletion :
                List.of(new GroupRequest.DeleteOffsets(GROUP, offset(scenario, 0)), new GroupRequest.Delete(GROUP))) {
            acknowledgeAndLosePower(scenario, commit(scenario, Membership.NONE, 5));
            acknowledgeAndLosePower(scenario, deletion);
            demand("G-01", committed(scenario) == -1, "the deletion survives");
        }
        demand("G-01", groupsState(scenario).lossEpoch() < 0, "no loss is declared");
    }

    @Test
    void shouldFsyncCommitsAlthoughNoTopicIsFsynced(Scenario scenario) {
        ask(scenario, commit(scenario, Membership.NONE, 0));
        acknowledgeAndLosePower(scenario, commit(scenario, Membership.NONE, 1));
        demand("G-01", committed(scenario) == 1, "the commit survives");
        demand("G-01", groupsState(scenario).lossEpoch() < 0, "no loss is declared");
    }

    @Test
    @Setup(brokers = 5, replicationFactor = 5, minIsr = 1, fsynced = true)
    void shouldKeepCommitsOnAsManyDisksAsTheRecords(Scenario scenario) {
        ask(scenario, commit(scenario, Membership.NONE, 1));
        scenario.alter("min.isr", "3");
        scenario.await(
                "five replicas with min ISR 3",
                () -> groupsState(scenario).isr().size() == 5
                        && groupsState(scenario).minIsr() == 3);
        acknowledgeAndLosePower(scenario, commit(scenario, Membership.NONE, 2));
        demand("G-01", committed(scenario) == 2, "the offset survives");
    }

    @Test
    @Setup(fsynced = true)
    void shouldKeepCommitsThroughCompactionAndPowerFailures(Scenario scenario) {
        ask(scenario, commit(scenario, Membership.NONE, 0));
        var altered = scenario.client.client().alterTopic(GroupsTopic.NAME, Map.of("segment.bytes", "1024"));
        scenario.await("small segments", altered::isDone);
        long offset = 0;
        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < 30; i++) {
                ask(scenario, commit(scenario, Membership.NONE, ++offset));
                scenario.runFor(SECOND_NS / 10);
            }
            acknowledgeAndLosePower(scenario, commit(scenario, Membership.NONE, ++offset));
            demand("G-01", committed(scenario) == offset, "the latest offset survives");
        }
        SimBroker leader =
                scenario.cluster.broker(groupsState(scenario).leader().broker());
        int records = leader.replicas(scenario.cluster.oracle().admin().idOf(GroupsTopic.NAME)).stream()
                .mapToInt(view -> view.log().read(0, 1000).size())
                .sum();
        Checks.assertTrue(records > 0 && records < offset / 2);
    }

    // The groups topic commits with two replicas, which is less than this topic asks for.
    @Test
    @Setup(fsynced = true)
    void shouldNotAcknowledgeACommitOnFewerReplicasThanItsTopicRequires(Scenario scenario) {
        SimBroker coordinator = coordinator(scenario, ask(scenario, commit(scenario, Membership.NONE, 1)));
        scenario.alter("min.isr", "3");
        scenario.await("min ISR 3", () -> scenario.record().minIsr() == 3);
        SimBroker follower = scenario.replica(0, coordinator);
        scenario.kill(follower);
        var reply = scenario.client.client().group(commit(scenario, Membership.NONE, 2));
        scenario.await("two replicas", () -> groupsState(scenario).isr().size() == 2);
        GroupOffset other = new GroupOffset("other", new UUID(1, 1), 0, 1, -1, "");
        GroupReply unaffected = ask(scenario, new GroupRequest.Commit("h", Membership.NONE, List.of(other)));
        demand("G-04", unaffected.code() == ErrorCode.NONE, "offsets of other topics are committed");
        scenario.runFor(SECOND_NS / 2);
        demand("G-01", !reply.isDone(), "the commit waits for the third replica");
        scenario.start(follower);
        scenario.await("the acknowledgement", reply::isDone);
        demand("G-01", reply.join().code() == ErrorCode.NONE && committed(scenario) == 2, "the retry is stored");
    }

    @Test
    @Setup(fsynced = true)
    void shouldServeGroupsWithAnyMajorityThatServesTheirTopic(Scenario scenario) {
        ask(scenario, commit(scenario, Membership.NONE, 0));
        scenario.alter("recovery.quorum", "majority");
        for (SimBroker absent : scenario.cluster.brokers()) {
            scenario.runFor(SECOND_NS);
            ask(scenario, commit(scenario, Membership.NONE, absent.id));
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.cluster.brokers().stream()
                    .filter(broker -> broker != absent)
                    .forEach(scenario::start);
            scenario.commit(1);
            demand("G-01", committed(scenario) == absent.id, "the majority has the offset");
            GroupReply reply = ask(scenario, commit(scenario, Membership.NONE, 9));
            demand("G-04", reply.code() == ErrorCode.NONE, "the majority commits: " + reply);
            scenario.start(absent);
            scenario.awaitIsrSize(3);
            scenario.await("three replicas", () -> groupsState(scenario).isr().size() == 3);
        }
        demand("G-01", groupsState(scenario).lossEpoch() < 0, "no loss is declared");
    }

    private static void acknowledgeAndLosePower(Scenario scenario, GroupRequest request) {
        var reply = scenario.client.client().group(request);
        scenario.stepUntil("a reply to " + request, reply::isDone);
        demand("G-04", reply.join().code() == ErrorCode.NONE, "it is acknowledged: " + reply.join());
        scenario.cluster.brokers().forEach(scenario::powerOff);
        scenario.cluster.brokers().forEach(scenario::start);
    }

    private static SeenRecord groupsState(Scenario scenario) {
        return Objects.requireNonNull(
                scenario.cluster.oracle().admin().stateOf(GroupsTopic.NAME, GroupsTopic.partitionOf(GROUP)));
    }
}
