package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.List;
import java.util.UUID;

/** Committed offsets and group membership across failures. */
final class GroupScenarios {
    static final String GROUP = "g";

    void shouldNotAcknowledgeAnOffsetThatOnlyTheCoordinatorHas(Scenario scenario) {
        SimBroker coordinator = coordinator(scenario, ask(scenario, commit(scenario, Membership.NONE, 1)));
        scenario.isolate(coordinator);
        var reply = scenario.client.client().group(commit(scenario, Membership.NONE, 2));
        scenario.runFor(SECOND_NS / 2);
        demand("G-01", !reply.isDone(), "the commit waits for the followers");
        scenario.kill(coordinator);
        scenario.await("the retry at the next coordinator", reply::isDone);
        demand("G-01", committed(scenario) == 2, "the retry is stored");
    }

    // The followers have the commit, but never learn the high watermark that covers it.
    void shouldLoadOffsetsAboveTheHighWatermark(Scenario scenario) {
        SimBroker coordinator = coordinator(scenario, ask(scenario, commit(scenario, Membership.NONE, 1)));
        var reply = scenario.client.client().group(commit(scenario, Membership.NONE, 2));
        for (SimBroker follower : scenario.cluster.brokers()) {
            scenario.stepUntil(
                    "the commit is copied",
                    () -> follower.replicas().stream().anyMatch(view -> view.logEndOffset() == 2));
        }
        scenario.cluster
                .brokers()
                .forEach(other -> scenario.cluster.network().cut(coordinator.machine.host, other.machine.host));
        scenario.await("the acknowledgement", reply::isDone);
        scenario.kill(coordinator);
        demand("G-01", committed(scenario) == 2, "the next coordinator has the acknowledged offset");
    }

    void shouldKeepTheGenerationAndFenceOlderOnesAfterACoordinatorPause(Scenario scenario) {
        String id = ask(scenario, join("")).memberId();
        Membership stale = rebalance(scenario, id);
        Membership current = rebalance(scenario, id);
        SimBroker paused = coordinator(scenario, ask(scenario, commit(scenario, current, 1)));
        scenario.process(paused).pause(30 * SECOND_NS);
        scenario.cutFromCoordination(paused);

        GroupReply reply = ask(scenario, commit(scenario, current, 2));
        demand(
                "G-04",
                reply.code() == ErrorCode.NONE && coordinator(scenario, reply) != paused,
                "the member continues: " + reply);
        demand(
                "G-03",
                ask(scenario, commit(scenario, stale, 9)).code() == ErrorCode.ILLEGAL_GENERATION,
                "the older generation is fenced");
        demand("G-03", committed(scenario) == 2, "its offset is not stored");
    }

    // The former coordinator has its lease, hears of no election, and is the only broker that a second client reaches.
    @Setup(silenceMs = 500)
    void shouldReturnNoOffsetsFromACoordinatorThatWasReplacedWithinItsLease(Scenario scenario) {
        SimBroker old = coordinator(scenario, ask(scenario, commit(scenario, Membership.NONE, 1)));
        Checks.assertNotEquals(old, scenario.controller());
        SimClient stale = scenario.cluster.addClient();
        scenario.await("the second client's read", stale.client().group(new GroupRequest.FetchOffsets(GROUP))::isDone);
        scenario.cutClientBothWays(old);
        scenario.isolate(old);
        scenario.cutFromCoordination(old);
        ask(scenario, commit(scenario, Membership.NONE, 2));

        var read = stale.client().group(new GroupRequest.FetchOffsets(GROUP));
        scenario.runFor(SECOND_NS / 2);
        demand("G-01", !read.isDone() || read.join().offsets().get(0).offset() == 2, "the read has the last commit");
        stale.open();
    }

    // R17a: a coordinator that has only lost its followers has every commit.
    void shouldReturnOffsetsFromTheLastBrokerThatRuns(Scenario scenario) {
        SimBroker first = coordinator(scenario, ask(scenario, commit(scenario, Membership.NONE, 1)));
        SimBroker second = scenario.replica(0, first);
        scenario.kill(first);
        scenario.awaitUnregistered(first);
        scenario.kill(second);
        scenario.awaitUnregistered(second);
        scenario.awaitIsrSize(1);
        demand("G-01", committed(scenario) == 1, "the read has the last commit");
        scenario.start(first);
        scenario.start(second);
    }

    void shouldSkipNoRecordWhileWorkersAndBrokersFail(Scenario scenario) {
        GroupWorkload workload = new GroupWorkload(scenario.cluster, 1);
        workload.start();
        for (SimBroker broker : scenario.cluster.brokers()) {
            scenario.commit(60);
            scenario.runFor(2 * SECOND_NS);
            scenario.kill(broker);
            scenario.commit(60);
            scenario.runFor(2 * SECOND_NS);
            scenario.restart(broker);
            workload.replaceWorkers();
        }
        scenario.commit(5);
        workload.finish();
    }

    static GroupRequest join(String memberId) {
        return new GroupRequest.Join(
                GROUP, memberId, "", "", 20_000, 20_000, "test", List.of(new GroupRequest.Entry("any", new byte[0])));
    }

    private static Membership rebalance(Scenario scenario, String memberId) {
        Membership member = new Membership(
                memberId, "", ask(scenario, join(memberId)).group().generation());
        ask(scenario, new GroupRequest.Sync(GROUP, member, List.of()));
        return member;
    }

    static GroupRequest commit(Scenario scenario, Membership member, long offset) {
        return new GroupRequest.Commit(GROUP, member, offset(scenario, offset));
    }

    static List<GroupOffset> offset(Scenario scenario, long offset) {
        UUID topicId = scenario.cluster.oracle().admin().idOf(SimClient.TOPIC);
        return List.of(new GroupOffset(SimClient.TOPIC, topicId, 0, offset, -1, ""));
    }

    static long committed(Scenario scenario) {
        List<GroupOffset> offsets =
                ask(scenario, new GroupRequest.FetchOffsets(GROUP)).offsets();
        return offsets.isEmpty() ? -1 : offsets.get(0).offset();
    }

    static SimBroker coordinator(Scenario scenario, GroupReply reply) {
        return scenario.cluster.broker(reply.coordinator().brokerId());
    }

    static GroupReply ask(Scenario scenario, GroupRequest request) {
        for (int attempt = 1; ; attempt++) {
            var reply = scenario.client.client().group(request);
            scenario.await("a reply to " + request, reply::isDone);
            if (!reply.isCompletedExceptionally() || attempt == 3) {
                return reply.join();
            }
        }
    }
}
