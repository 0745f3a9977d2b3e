package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import java.nio.file.Path;

/** A disk fails while its broker lives: others take over, and the replica comes back without a restart. */
final class DiskScenarios {
    // ST-07, CP-11 c, R=3, minIsr=2: the leader's log cannot be forced, once.
    void shouldHaveAnotherLeadWhenTheLogOfTheLeaderFailsAndTakeItBackLater() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker leader = scenario.leader();
            SimBroker.BrokerProcess life = scenario.life(leader);
            scenario.commit(5);
            fail(scenario, leader, Call.FORCE);
            scenario.send(3);
            scenario.awaitOtherLeader(leader);
            scenario.commit(5);

            scenario.awaitInSync(leader, true);
            assertEquals(life, scenario.life(leader));
            assertTrue(!leader.hasGivenUp());
            scenario.commit(3);
            scenario.end();
        }
    }

    // R=3, minIsr=2: the log of a follower fails: its leader drops it, and it comes back under the same registration.
    void shouldFollowAgainAfterTheLogOfAFollowerFailed() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            long incarnation = SeenRecord.incarnationIn(scenario.record().isr(), follower.id);
            fail(scenario, follower, Call.FORCE);
            scenario.send(3);
            scenario.awaitInSync(follower, false);
            scenario.commit(5);

            scenario.awaitInSync(follower, true);
            assertEquals(incarnation, SeenRecord.incarnationIn(scenario.record().isr(), follower.id));
            assertEquals(leader, scenario.leader());
            scenario.end();
        }
    }

    // R=2, minIsr=2: below its minimum the ISR keeps the failed member eligible, until that one begins a new life.
    void shouldNotWaitForeverForAFailedMemberThatStaysEligible() {
        try (Scenario scenario = Scenario.forced(3, 2, 2)) {
            SimBroker leader = scenario.leader();
            SimBroker follower = scenario.replica(0, leader);
            fail(scenario, follower, Call.FORCE);
            scenario.send(1);
            scenario.awaitInSync(follower, false);
            scenario.runFor(60 * Scenario.SECOND_NS);

            scenario.awaitInSync(follower, true);
            scenario.commit(3);
            scenario.end();
        }
    }

    // R=3, minIsr=2: a broker starts, and cannot open its log at first.
    void shouldOpenALogLaterThatCannotBeOpenedAtTheStart() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker follower = scenario.replica(0, scenario.leader());
            scenario.commit(5);
            scenario.kill(follower);
            scenario.awaitInSync(follower, false);
            follower.disk().failAll(Call.OPEN, DiskScenarios::isLog, new IOException("injected: open"));
            scenario.cluster.oracle().onDiskFault(follower);
            scenario.restart(follower);
            scenario.runFor(10 * Scenario.SECOND_NS);
            assertTrue(!scenario.isInSync(follower));
            follower.disk().heal();

            scenario.awaitInSync(follower, true);
            scenario.commit(3);
            scenario.end();
        }
    }

    // R=3, minIsr=2: all are killed; the first one that is back is elected, and cannot open its log. It gives way as
    // soon as another one is there.
    void shouldGiveWayWhenItIsElectedAndCannotOpenItsLog() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker first = scenario.leader();
            SimBroker second = scenario.replica(0, first);
            SimBroker third = scenario.replica(0, first, second);
            scenario.commit(5);
            scenario.cluster.brokers().forEach(scenario::kill);
            first.disk().failAll(Call.OPEN, DiskScenarios::isLog, new IOException("injected: open"));
            scenario.cluster.oracle().onDiskFault(first);
            scenario.restart(first);
            scenario.await("it is elected", () -> scenario.record().leaderEpoch() > 0);
            assertEquals(first, scenario.leader());

            scenario.restart(second);
            scenario.awaitLeader(second);
            scenario.restart(third);
            scenario.commit(3);
            first.disk().heal();
            scenario.awaitInSync(first, true);
            scenario.end();
        }
    }

    // R-02, R=3, minIsr=2: a leader that nobody follows has forced what nobody else has. It comes back as follower, and
    // its disk has no space to note that the log gets shorter: so the log stays as it is, and is given up for a while.
    void shouldGiveUpALogThatAFullDiskCannotTruncate() {
        try (Scenario scenario = Scenario.forced(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.commit(5);
            scenario.isolate(a);
            scenario.appendAtLeader(5);
            scenario.runFor(120 * Scenario.SECOND_NS);
            assertEquals(10, a.recoveryPoints().get(SimClient.TOPIC + "-0"));
            scenario.kill(a);
            scenario.awaitOtherLeader(a);
            scenario.mend(a);
            scenario.commit(1);

            a.disk()
                    .failAll(
                            Call.WRITE,
                            file -> file.getFileName().toString().startsWith("tidemark.recovery-points"),
                            new NoSpaceException("injected: no space"));
            scenario.cluster.oracle().onDiskFault(a);
            scenario.restart(a);
            scenario.await(
                    "the log is given up",
                    () -> scenario.cluster
                            .oracle()
                            .sometimes()
                            .counts()
                            .containsKey(FailureRules.WORKING_LOG_GIVEN_UP));

            a.disk().heal();
            scenario.awaitInSync(a, true);
            assertEquals(6, scenario.log(a).end());
            scenario.end();
        }
    }

    // CP-03 e, R=3: the disk is full when a broker comes back that missed a deletion. To delete takes no space, and
    // gives it.
    void shouldDeleteWhatItMissedWhenItsDiskIsFull() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            var created = scenario.client.client().createTopic("side", 2, 3, 2, false);
            SimBroker away = scenario.replica(0, scenario.leader());
            scenario.await("its part is there", () -> created.isDone() && away.logsOf("side") == 2);
            scenario.kill(away);
            var deleted = scenario.client.client().deleteTopic("side");
            scenario.await("deleted", () -> !scenario.cluster.oracle().admin().lives("side"));
            away.disk().usableBytes(1 << 20);

            scenario.restart(away);
            scenario.await("its part is gone", () -> away.logsOf("side") == 0);

            scenario.await("answered", deleted::isDone);
            away.disk().usableBytes(1L << 40);
            scenario.awaitInSync(away, true);
            scenario.commit(3);
            scenario.end();
        }
    }

    // D-10, R=3, minIsr=2: a leader that nobody follows has more than retention keeps, and nothing of it is committed.
    // Later it is, and goes.
    void shouldDeleteWhatRetentionDoesNotKeepWhenItIsCommitted() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker a = scenario.leader();
            scenario.alter("retention.bytes", "1000");
            scenario.commit(5);
            scenario.isolate(a);
            for (int i = 0; i < 20; i++) {
                scenario.appendAtLeader(150);
            }
            scenario.runFor(40 * Scenario.SECOND_NS);
            assertEquals(0, scenario.log(a).start);
            scenario.mend(a);
            scenario.commit(1);
            scenario.await("the beginning is deleted", () -> scenario.log(a).start > 0);
            scenario.end();
        }
    }

    // D-11, R=3, minIsr=2: a broker dies at the moment at which its log was cut.
    void shouldNotFindAgainWhatWasTruncated() {
        try (Scenario scenario = new Scenario(3, 3, 2)) {
            SimBroker f = scenario.leader();
            scenario.commit(3);
            scenario.isolate(f);
            scenario.appendAtLeader();
            scenario.appendAtLeader();
            scenario.kill(f);
            scenario.awaitOtherLeader(f);
            scenario.commit(3);
            scenario.mend(f);
            scenario.start(f);
            scenario.stepUntil(
                    "the tail is cut",
                    () -> scenario.cluster.oracle().sometimes().counts().containsKey("truncation"));
            scenario.kill(f);
            scenario.restart(f);
            scenario.awaitInSync(f, true);
            scenario.end();
        }
    }

    // CO-13, R=3, minIsr=2: while a broker takes over as leader, one call of its disk fails, each in turn. Either it
    // leads, or another one does; nobody is stuck half-way.
    void shouldHaveALeaderWhateverCallFailsWhileARoleChanges() {
        for (int nth = 1; nth <= 6; nth++) {
            try (Scenario scenario = new Scenario(3, 3, 2)) {
                SimBroker before = scenario.leader();
                scenario.commit(3);
                for (SimBroker other : scenario.cluster.brokers()) {
                    if (other != before) {
                        other.disk().failAt(nth, new IOException("injected: call " + nth));
                        scenario.cluster.oracle().onDiskFault(other);
                        break;
                    }
                }
                scenario.kill(before);
                scenario.awaitOtherLeader(before);
                scenario.restart(before);
                scenario.commit(3);
                scenario.end();
            }
        }
    }

    private static void fail(Scenario scenario, SimBroker broker, Call call) {
        broker.disk().failNth(call, DiskScenarios::isLog, 1, new IOException("injected: " + call));
        scenario.cluster.oracle().onDiskFault(broker);
    }

    private static boolean isLog(Path file) {
        Path directory = file.getParent();
        return file.toString().endsWith(".log")
                && directory != null
                && directory.getFileName().toString().startsWith(SimClient.TOPIC);
    }
}
