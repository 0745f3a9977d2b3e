package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.util.Set;

/** All machines lose their power at once, where records count when they are forced. */
final class PowerScenarios {
    // I-03, FSYNCED, R=3, minIsr=2: all machines lose power at the moment of the last acknowledgement.
    void shouldLoseNothingAcknowledgedWhenAllLosePowerAtOnceAndRecordsAreForced() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            for (int round = 0; round < 5; round++) {
                scenario.commit(7);
                long committed = scenario.model().committedEnd();
                scenario.send(3);
                scenario.cluster.brokers().forEach(scenario::powerOff);
                scenario.cluster.brokers().forEach(scenario::start);
                scenario.commit(1);
                assertTrue(scenario.model().committedEnd() > committed);
            }
            scenario.end();
            String reached = "leader elected after a power failure, by what it had forced";
            assertTrue(scenario.cluster.oracle().sometimes().counts().containsKey(reached));
        }
    }

    // R=3, minIsr=2: what was committed while copies counted unforced is on all disks before the record says FSYNCED;
    // then all lose power at once. The durability is changed under load, there and back.
    void shouldLoseNothingAcknowledgedAfterTheTopicIsAlteredToBeForced() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            for (int round = 0; round < 3; round++) {
                scenario.alter("durability", "REPLICATED");
                scenario.await(
                        "copies count unforced",
                        () -> scenario.record().durability().equals("REPLICATED"));
                scenario.commit(7);
                scenario.send(3);
                scenario.alter("durability", "FSYNCED");
                scenario.await(
                        "copies count when forced", () -> scenario.record().fsynced());
                long committed = scenario.model().committedEnd();
                scenario.cluster.brokers().forEach(scenario::powerOff);
                scenario.cluster.brokers().forEach(scenario::start);
                scenario.commit(1);
                assertTrue(scenario.model().committedEnd() > committed);
            }
            scenario.end();
        }
    }

    // R=3, minIsr=2: a member has not heard of the new durability, and has forced nothing yet: the record does not
    // promise its disk before.
    void shouldPromiseNoDiskThatHasNotForcedWhatWasCommittedBefore() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            scenario.alter("durability", "REPLICATED");
            scenario.await(
                    "copies count unforced",
                    () -> scenario.record().durability().equals("REPLICATED"));
            scenario.commit(7);
            SimBroker leader = scenario.leader();
            SimBroker controller = scenario.controller();
            SimBroker member =
                    controller == leader ? scenario.replica(0, leader) : scenario.replica(0, leader, controller);
            scenario.isolate(member);
            scenario.alter("durability", "FSYNCED");
            scenario.await("on the way", () -> scenario.record().durability().equals("FSYNCING"));
            scenario.runFor(Scenario.SECOND_NS);
            Scenario.demand("I-08", scenario.record().durability().equals("FSYNCING"), "one disk is missing");
            assertTrue(scenario.isInSync(member));
            scenario.mend(member);
            scenario.await("copies count when forced", () -> scenario.record().fsynced());
            scenario.commit(3);
            scenario.end();
        }
    }

    // D-05, FSYNCED, R=3, minIsr=2: a force fails once. The next one would succeed, and write nothing of what that one
    // was for.
    void shouldNotBelieveAForceAfterOneThatFailed() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(3);
            scenario.runFor(SECOND_NS);
            a.disk()
                    .failNth(
                            FaultyFileSystem.Call.FORCE,
                            file -> file.toString().endsWith(".log"),
                            1,
                            new IOException("injected: force"));
            scenario.send(5);
            scenario.runFor(2 * SECOND_NS);
            scenario.powerOff(a);
            scenario.restart(a);
            scenario.commit(1);
            scenario.end();
        }
    }

    // D-07, R=3, minIsr=2: a broker has stopped in good order, and then its machine loses power.
    void shouldHaveForcedEverythingWhenABrokerHasStopped() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker b = scenario.replica(0, scenario.leader());
            scenario.commit(7);
            b.beginClose(() -> {});
            scenario.await("B has stopped", () -> !b.isRunning());
            scenario.powerOff(b);
            scenario.restart(b);
            scenario.awaitInSync(b, true);
            scenario.end();
        }
    }

    // I-08, R=3, minIsr=2, records may be given up for a leader: all lose power after they noted their high watermarks.
    // What the next leader appends is not committed because something else once was, up to there.
    void shouldNotTakeForCommittedWhatCameAfterALoss() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            scenario.alter("unclean.leader.election.enable", "true");
            SimBroker a = scenario.replica(0);
            scenario.commit(7);
            a.beginClose(() -> {});
            scenario.await("A has stopped", () -> !a.isRunning());
            scenario.restart(a);
            scenario.awaitInSync(a, true);
            scenario.commit(33);
            scenario.runFor(6 * SECOND_NS);
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.cluster.brokers().stream().filter(each -> each != a).forEach(scenario::start);
            scenario.runFor(4 * SECOND_NS);
            scenario.start(a);
            scenario.await("records are given up", () -> scenario.model().committedEnd() == 7);
            assertEquals(a, scenario.leader());
            scenario.isolate(a);
            scenario.appendAtLeader();
            scenario.kill(a);
            scenario.restart(a);
            scenario.awaitLeader(a);
            scenario.mend(a);
            scenario.commit(1);
            scenario.end();
        }
    }

    // I-17, R=3, minIsr=2: A leads with records of its own that nobody else has. It was away for a whole epoch, whose
    // records a consumer has read at the same offsets, and only A is left.
    void shouldTellReadersOfALossWhereTheLogsPart() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            SimBroker b = scenario.replica(0, a);
            SimBroker c = scenario.replica(0, a, b);
            scenario.commit(5);
            scenario.isolate(a);
            scenario.appendAtLeader(2);
            scenario.kill(a);
            scenario.awaitOtherLeader(a);
            scenario.commit(3);
            scenario.await("all is read", () -> scenario.client.positionOf(0) == 8);
            scenario.kill(b);
            scenario.kill(c);
            scenario.mend(a);
            scenario.restart(a);
            scenario.await(
                    "A is alone",
                    () -> scenario.cluster.oracle().registered().keySet().equals(Set.of(a.id)));
            var unused = scenario.client.client().electUnclean(SimClient.TOPIC);
            scenario.awaitLeader(a);
            scenario.start(b);
            scenario.start(c);
            scenario.await(
                    "the consumer is told",
                    () -> scenario.cluster.oracle().sometimes().counts().containsKey("consumer told of lost records"));
            scenario.commit(1);
            scenario.end();
        }
    }

    // I-12, FSYNCED, R=3, minIsr=2: one of those who lost power lost its disk too: it must not lead before it has
    // fetched.
    void shouldNotElectAReplacedDiskAfterAPowerFailureOfAll() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker leader = scenario.leader();
            scenario.commit(7);
            scenario.cluster.brokers().forEach(scenario::powerOff);
            scenario.start(leader);
            scenario.replaceDisk(leader);
            scenario.cluster.brokers().stream().filter(each -> each != leader).forEach(scenario::start);
            scenario.awaitOtherLeader(leader);
            scenario.commit(1);
            scenario.end();
        }
    }
}
