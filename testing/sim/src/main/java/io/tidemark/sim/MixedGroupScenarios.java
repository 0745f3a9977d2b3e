package io.tidemark.sim;

import static io.tidemark.sim.GroupScenarios.ask;
import static io.tidemark.sim.GroupScenarios.coordinator;
import static io.tidemark.sim.Scenario.SECOND_NS;
import static io.tidemark.sim.Scenario.demand;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.log.TopicPartition;
import io.tidemark.sim.MixedGroupWorkload.Mix;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.GroupRequest.Reconcile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Groups in which the coordinator assigns. */
final class MixedGroupScenarios {
    @Setup(partitions = 6)
    void shouldGiveAPartitionOneOwnerAmongNativeAndNewMembers(Scenario scenario) {
        restartBrokers(scenario, new MixedGroupWorkload(scenario.cluster, 2, Mix.NATIVE));
    }

    @Setup(partitions = 6)
    void shouldGiveAPartitionOneOwnerAmongCooperativeAndNewMembers(Scenario scenario) {
        restartBrokers(scenario, new MixedGroupWorkload(scenario.cluster, 1, Mix.COOPERATIVE));
    }

    @Setup(partitions = 6)
    void shouldGiveAPartitionOneOwnerWhileNativeMembersChangeTheProtocol(Scenario scenario) {
        restartBrokers(scenario, new MixedGroupWorkload(scenario.cluster, 3, Mix.MOSTLY_INCREMENTAL));
    }

    // G-05: the coordinator may remove a paused member after a session on its own clock, and no earlier.
    @Setup(partitions = 6)
    void shouldGiveAPartitionOneOwnerIfTheCoordinatorsClockIsFast(Scenario scenario) {
        MixedGroupWorkload workload = new MixedGroupWorkload(scenario.cluster, 3, Mix.MOSTLY_INCREMENTAL);
        workload.settle();
        SimMachine host = coordinator(scenario, ask(scenario, new GroupRequest.Describe(MixedMember.GROUP))).machine;
        SimScheduler scheduler = scenario.cluster.world().scheduler();
        for (int turn = 0; turn < 2 * MixedGroupWorkload.MEMBERS; turn++) {
            host.rateClock(turn % 2 == 0 ? 2 : 4, scheduler.nowNs());
            workload.pauseMember(turn / 2, 3 * SECOND_NS);
            scenario.runFor(3 * SECOND_NS);
            host.rateClock(1, scheduler.nowNs());
            workload.settle();
        }
        workload.finish();
    }

    private static void restartBrokers(Scenario scenario, MixedGroupWorkload workload) {
        for (SimBroker broker : scenario.cluster.brokers()) {
            scenario.runFor(5 * SECOND_NS);
            scenario.kill(broker);
            scenario.runFor(SECOND_NS);
            scenario.restart(broker);
        }
        workload.finish();
    }

    @Setup(partitions = 2)
    void shouldGrantNothingThatOnlyTheCoordinatorHasStored(Scenario scenario) {
        GroupReply first = ask(scenario, join("first"));
        GroupReply second = ask(scenario, join("second"));
        GroupReply released = ask(scenario, next(ask(scenario, next(first))));
        scenario.isolate(coordinator(scenario, first));
        var grant = scenario.client.client().group(IncrementalMember.heartbeat(membership(second), null));
        scenario.runFor(SECOND_NS / 10);
        var report = scenario.client.client().group(next(released));
        scenario.runFor(SECOND_NS / 2);
        demand("G-05", !grant.isDone(), "the grant waits for the followers");
        demand("G-04", !report.isDone(), "what a member reports only once waits for them too");
        scenario.kill(coordinator(scenario, first));
        demand("G-04", partitions(ask(scenario, next(second))).size() == 1, "the next coordinator grants");
    }

    @Setup(partitions = 2)
    void shouldAwaitARevocationAfterAFailoverAndADelayedJoin(Scenario scenario) {
        GroupReply first = ask(scenario, join("first"));
        GroupReply second = ask(scenario, join("second"));
        scenario.kill(coordinator(scenario, ask(scenario, next(first))));
        demand("G-05", partitions(ask(scenario, next(second))).isEmpty(), "the revocation survives the failover");
        ask(scenario, join("first"));
        demand("G-05", partitions(ask(scenario, next(second))).isEmpty(), "the delayed join frees nothing");
    }

    @Setup(partitions = 2)
    void shouldAwaitWhatACooperativeMemberKeeps(Scenario scenario) {
        List<TopicPartition> both =
                List.of(new TopicPartition(SimClient.TOPIC, 0), new TopicPartition(SimClient.TOPIC, 1));
        String classic =
                ask(scenario, CooperativeMember.joinWith("", List.of())).memberId();
        rejoin(scenario, classic, both);
        GroupReply added = ask(scenario, join("new"));
        List<TopicPartition> kept = rejoin(scenario, classic, both);
        demand("G-05", partitions(ask(scenario, next(added))).isEmpty(), "the partition waits for its owner");
        rejoin(scenario, classic, kept);
        demand("G-04", partitions(ask(scenario, next(added))).size() == 1, "the released partition is granted");
    }

    @Setup(partitions = 6)
    void shouldNotWaitForABusyNativeMemberAfterAFailover(Scenario scenario) {
        List<Consumer> members = new ArrayList<>();
        addNativeMember(scenario, members, 6);
        addNativeMember(scenario, members, 3, 3);
        // This member polls no more.
        members.remove(0);
        scenario.kill(coordinator(scenario, ask(scenario, new GroupRequest.Describe(MixedMember.GROUP))));
        // The new member's second partition is that of the busy one.
        addNativeMember(scenario, members, 2, 1);
    }

    private static void addNativeMember(Scenario scenario, List<Consumer> members, Integer... shares) {
        Consumer added = scenario.client
                .client()
                .consumer(ConsumerConfig.builder().groupId(MixedMember.GROUP).build());
        added.subscribe(List.of(SimClient.TOPIC), new IncrementalRebalanceListener() {});
        members.add(added);
        BooleanSupplier haveShares = () -> {
            members.forEach(member -> member.poll(Duration.ZERO));
            return members.stream()
                    .map(member -> member.assignment().size())
                    .toList()
                    .equals(List.of(shares));
        };
        scenario.cluster.await(20 * SECOND_NS, haveShares);
        demand("G-06", haveShares.getAsBoolean(), "the polling members have the shares " + List.of(shares));
    }

    /** Returns a cooperative member's next assignment. As the leader, it assigns itself what it owns. */
    private static List<TopicPartition> rejoin(Scenario scenario, String memberId, List<TopicPartition> owned) {
        int epoch = ask(scenario, CooperativeMember.joinWith(memberId, owned))
                .group()
                .generation();
        var assignment = new GroupRequest.Entry(memberId, ConsumerProtocol.encodeAssignment(owned));
        return partitions(ask(
                scenario,
                new GroupRequest.Sync(MixedMember.GROUP, new Membership(memberId, "", epoch), List.of(assignment))));
    }

    private static Reconcile join(String memberId) {
        return IncrementalMember.heartbeat(new Membership(memberId, "", Reconcile.JOIN), List.of());
    }

    /** Returns the heartbeat of a member that has followed this reply. */
    private static Reconcile next(GroupReply reply) {
        return IncrementalMember.heartbeat(membership(reply), partitions(reply));
    }

    private static Membership membership(GroupReply reply) {
        return new Membership(reply.memberId(), "", reply.group().generation());
    }

    private static List<TopicPartition> partitions(GroupReply reply) {
        return ConsumerProtocol.decodeAssignment(reply.assignment());
    }
}
