package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.DiskScenarios.fail;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The scenarios on the subject of {@link DiskScenarios} that no mutant needs. */
@ExtendWith(ScenarioExtension.class)
@Tag("slow")
final class DiskScenariosTest {
    // R7f: one step of the leader's lane commits a record, and begins an epoch without a follower that failed later.
    @Test
    @Setup(minIsr = 3, fsynced = true)
    void shouldCommitJustBeforeAnEpochThatIsBelowMinIsr(Scenario scenario) {
        SimBroker leader = scenario.leadAsTheController();
        SimBroker follower = scenario.replica(0, leader);
        scenario.commit(5);
        scenario.runFor(Scenario.SECOND_NS);
        scenario.process(scenario.replica(0, leader, follower)).flushes.stall(Scenario.SECOND_NS / 5);
        scenario.send(1);
        scenario.runFor(Scenario.SECOND_NS / 10);
        long end = scenario.log(leader).end();
        scenario.process(follower).stallConductor(Scenario.SECOND_NS / 5);
        DiskScenarios.failEveryFsync(scenario, follower);
        scenario.send(1);
        scenario.stepUntil("the next record", () -> scenario.log(follower).end() > end);
        scenario.process(leader).stallLanes(Scenario.SECOND_NS / 2);
        scenario.runFor(Scenario.SECOND_NS);

        assertEquals(2, scenario.record().isr().size());
        assertEquals(end, scenario.log(leader).highWatermark);
    }

    // The follower leaves the ISR and rejoins under the same registration.
    @Test
    @Setup(fsynced = true)
    void shouldRejoinTheIsrAfterAFollowerLogFails(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        long incarnation = SeenRecord.incarnationIn(scenario.record().isr(), follower.id);
        fail(scenario, follower, Call.FORCE);
        scenario.send(3);
        scenario.runFor(Scenario.SECOND_NS / 2);
        assertTrue(!scenario.isInSync(follower));
        scenario.commit(5);

        scenario.awaitInSync(follower, true);
        assertEquals(incarnation, SeenRecord.incarnationIn(scenario.record().isr(), follower.id));
        assertEquals(leader, scenario.leader());
    }

    // Below min ISR, the failed member stays in the ELR.
    @Test
    @Setup(replicationFactor = 2, fsynced = true)
    void shouldNotWaitForeverForAFailedMemberThatStaysEligible(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker follower = scenario.replica(0, leader);
        fail(scenario, follower, Call.FORCE);
        scenario.send(1);
        scenario.awaitInSync(follower, false);
        scenario.runFor(60 * Scenario.SECOND_NS);

        scenario.awaitInSync(follower, true);
        scenario.commit(3);
    }

    // The process is killed before it has reopened its log, and the kernel drops the unwritten pages.
    @Test
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1, fsynced = true)
    void shouldContinueAloneIfItRestartsAfterAFailedFsync(Scenario scenario) {
        SimBroker only = scenario.leader();
        scenario.commit(5);
        DiskScenarios.failEveryFsync(scenario, only);
        scenario.send(200);
        scenario.runFor(Scenario.SECOND_NS / 2);
        scenario.kill(only);
        DiskScenarios.dropUnwrittenPages(only);
        only.disk().heal();
        scenario.restart(only);
        scenario.commit(1);
    }

    @Test
    @Setup(brokers = 1, replicationFactor = 1, minIsr = 1)
    void shouldContinueAloneIfItCanWriteItsAcknowledgedRecordsAgain(Scenario scenario) {
        SimBroker only = scenario.leader();
        scenario.commit(50);
        DiskScenarios.failBackgroundFlush(scenario, only);
        scenario.commit(1);
        assertTrue(!scenario.record().isLossy());
    }

    @Test
    void shouldRetryALogThatFailsToOpenAtStartup(Scenario scenario) {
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
    }

    // All brokers are killed. The first to return is elected, and resigns as soon as another is available.
    @Test
    void shouldResignWhenTheElectedLeaderCannotOpenItsLog(Scenario scenario) {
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
    }

    // a former leader must truncate flushed records, but has no space to persist the truncation. The log stays
    // unchanged and online.
    @Test
    @Setup(fsynced = true)
    void shouldTruncateOnceAFullDiskHasSpace(Scenario scenario) {
        SimBroker a = scenario.leader();
        scenario.commit(5);
        scenario.isolate(a);
        scenario.appendAtLeader(5);
        scenario.runFor(120 * Scenario.SECOND_NS);
        assertEquals(10, a.recoveryPoints().get(SimClient.TOPIC + "-0"));
        scenario.kill(a);
        scenario.awaitOtherLeader(a);
        scenario.heal(a);
        scenario.commit(1);

        a.disk()
                .failAll(
                        Call.WRITE,
                        file -> file.getFileName().toString().startsWith("tidemark.recovery-points"),
                        new NoSpaceException("injected: no space"));
        scenario.cluster.oracle().onDiskFault(a);
        scenario.restart(a);
        scenario.runFor(5 * Scenario.SECOND_NS);
        assertEquals(10, scenario.log(a).end());
        assertTrue(!scenario.hasReached(FailureRules.HEALTHY_LOG_OFFLINE));

        a.disk().heal();
        scenario.awaitInSync(a, true);
        assertEquals(6, scenario.log(a).end());
    }

    // R8: a diverged member cannot acknowledge, so it would otherwise block commits until the lag limit.
    @Test
    @Setup(minIsr = 1)
    void shouldRemoveAMemberThatHasNoSpaceToTruncate(Scenario scenario) {
        SimBroker leader = scenario.leader();
        SimBroker next = scenario.replica(0, leader);
        SimBroker full = scenario.replica(0, leader, next);
        scenario.commit(5);
        scenario.cut(leader, next);
        scenario.appendAtLeader(3);
        scenario.awaitLogEnd(full, 8);
        full.disk().fillDisk();
        scenario.cluster.oracle().onDiskFault(full);
        scenario.kill(leader);
        scenario.awaitLeader(next);

        scenario.runFor(Scenario.SECOND_NS);
        assertTrue(!scenario.isInSync(full));
        assertEquals(8, scenario.log(full).end());

        full.disk().heal();
        scenario.awaitInSync(full, true);
        scenario.heal(leader, next);
        scenario.restart(leader);
    }

    @Test
    void shouldRegisterAgainOnceAFullDiskHasSpace(Scenario scenario) {
        SimBroker full = scenario.leader();
        scenario.commit(5);
        full.disk().fillDisk();
        scenario.cluster.oracle().onDiskFault(full);
        scenario.cutFromCoordination(full);
        scenario.awaitOtherLeader(full);
        // R10b ends the incarnation meanwhile. Resuming it would need no disk space.
        scenario.runFor(Scenario.SECOND_NS);
        scenario.healCoordination(full);
        scenario.runFor(30 * Scenario.SECOND_NS);
        assertTrue(!full.hasFailed() && !scenario.isInSync(full));

        full.disk().heal();
        scenario.awaitInSync(full, true);
        scenario.commit(3);
    }

    // CP-03 e: deleting a log must not need free space.
    @Test
    void shouldCompleteAMissedDeletionOnAFullDisk(Scenario scenario) {
        var created = scenario.client.client().createTopic("side", 2, 3, 2, false);
        SimBroker away = scenario.replica(0, scenario.leader());
        scenario.await("its part is there", () -> created.isDone() && away.logsOf("side") == 2);
        scenario.kill(away);
        var deleted = scenario.client.client().deleteTopic("side");
        scenario.await("deleted", () -> !scenario.cluster.oracle().admin().exists("side"));
        away.disk().usableBytes(1 << 20);

        scenario.restart(away);
        scenario.await("its part is gone", () -> away.logsOf("side") == 0);

        scenario.await("replyed", deleted::isDone);
        away.disk().usableBytes(1L << 40);
        scenario.awaitInSync(away, true);
        scenario.commit(3);
    }

    // D-11: the broker dies right after a truncation.
    @Test
    void shouldNotRecoverTruncatedRecordsAfterACrash(Scenario scenario) {
        SimBroker f = scenario.leader();
        scenario.commit(3);
        scenario.isolate(f);
        scenario.appendAtLeader();
        scenario.appendAtLeader();
        scenario.kill(f);
        scenario.awaitOtherLeader(f);
        scenario.commit(3);
        scenario.heal(f);
        scenario.start(f);
        scenario.stepUntil("the tail is truncated", () -> scenario.hasReached("truncation"));
        scenario.kill(f);
        scenario.restart(f);
        scenario.awaitInSync(f, true);
    }

    // CO-13: fails each disk call of a leadership change in turn. This broker or another must end up leading.
    @Test
    void shouldElectALeaderDespiteAnyDiskErrorDuringARoleChange() {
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
}
