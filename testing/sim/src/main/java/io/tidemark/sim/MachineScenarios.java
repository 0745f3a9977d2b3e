package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.MachineRules.Increment;
import io.tidemark.sim.MachineSnapshots.Defect;
import io.tidemark.statemachine.core.Records;

/** Hosts of a state machine that restore snapshots, outlive their terms, or have faulty applications and clocks. */
final class MachineScenarios {
    void shouldGiveARepeatedRequestItsFirstResultAfterARestore(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        MachineWorkload.Request request = counter.newRequest(counter.host(0));
        request.submitTo(counter.host(0));
        snapshot(scenario, counter, Defect.NONE);
        MachineHost wiped = counter.replace(counter.host(1));
        counter.await("the restore", wiped::isIdle);
        assertTrue(scenario.hasReached("new host restored a snapshot"));
        request.submitTo(wiped);
        counter.finish();
        assertFalse(scenario.hasReached("result of a command evicted"));
    }

    void shouldKeepTheLogOfASnapshotWithoutAManifest(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        snapshot(scenario, counter, Defect.LOST_TRAILER);
        snapshot(scenario, counter, Defect.LOST_TRAILER);
        counter.finish();
        assertFalse(scenario.hasReached("state machine topics trimmed"));
    }

    void shouldDropACommandOfAnEndedTerm(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        MachineHost former = counter.awaitLeader();
        former.pause(60 * SECOND_NS);
        counter.await("the end of the term", () -> !former.isLeader());
        counter.awaitLeader();
        Increment late = counter.rules.start(former.lastTerm());
        former.submit(late, null);
        // The last step replaces the first host, which may be this one.
        former.resume();
        counter.await("the result", former::isIdle);
        counter.finish();
        assertTrue(late.isRejected());
    }

    void shouldKeepALeaderWhoseApplicationIsSlow(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        MachineHost leader = counter.awaitLeader();
        long term = leader.lastTerm();
        leader.block(10 * SECOND_NS);
        scenario.runFor(15 * SECOND_NS);
        Scenario.demand("S-10", leader.isLeader() && leader.lastTerm() == term, "the slow leader keeps its term");
        counter.finish();
    }

    void shouldWriteASlowSnapshotOnce(Scenario scenario) {
        MachineWorkload counter = new MachineWorkload(scenario.cluster, 1);
        MachineHost leader = counter.awaitLeader();
        counter.defects.add(Defect.SLOW);
        leader.submit(counter.rules.start(Records.NO_TERM), null);
        scenario.runFor(30 * SECOND_NS);
        Scenario.demand("S-10", counter.snapshots == 1, "one snapshot is written");
        counter.finish();
    }

    void shouldTrimAlthoughTheLeadersSnapshotsFail(Scenario scenario) {
        MachineWorkload counter = new MachineWorkload(scenario.cluster, 1);
        MachineHost leader = counter.awaitLeader();
        leader.failsSnapshots = true;
        for (int i = 0; i < 30; i++) {
            leader.submit(counter.rules.start(Records.NO_TERM), null);
            scenario.runFor(SECOND_NS);
        }
        Scenario.demand("S-10", scenario.hasReached("state machine topics trimmed"), "other hosts trim the log");
        counter.finish();
    }

    void shouldTrimAlthoughASnapshotHangs(Scenario scenario) {
        MachineWorkload counter = new MachineWorkload(scenario.cluster, 1);
        MachineHost leader = counter.awaitLeader();
        counter.defects.add(Defect.HUNG);
        for (int i = 0; i < 30; i++) {
            leader.submit(counter.rules.start(Records.NO_TERM), null);
            scenario.runFor(SECOND_NS);
        }
        Scenario.demand("S-10", scenario.hasReached("state machine topics trimmed"), "other hosts trim the log");
        counter.finish();
    }

    void shouldKeepTheLogOfEmptySnapshots(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        snapshot(scenario, counter, Defect.EMPTY);
        snapshot(scenario, counter, Defect.EMPTY);
        counter.finish();
        assertTrue(scenario.hasReached("doubtful snapshot stored"));
    }

    void shouldRestoreThePreviousSnapshotIfTheNewestIsUnreadable(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        snapshot(scenario, counter, Defect.NONE);
        snapshot(scenario, counter, Defect.UNREADABLE);
        counter.finish();
        assertTrue(scenario.hasReached("unreadable snapshot skipped"));
    }

    void shouldWriteNoSnapshotOfADivergedState(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        MachineHost deviant = counter.host(1);
        deviant.counter.deviates = true;
        counter.host(0).submit(counter.rules.start(Records.NO_TERM), null);
        scenario.runFor(SECOND_NS / 2);
        deviant.requestSnapshot();
        scenario.runFor(5 * SECOND_NS);
        counter.replace(deviant);
        counter.finish();
        assertTrue(deviant.hasDiverged());
    }

    void shouldMarkOnlyTheOddHostAlthoughItVotesFirst(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        scenario.runFor(SECOND_NS);
        for (int i = 0; i < 3; i++) {
            MachineHost deviant = counter.host(i);
            deviant.counter.deviates = true;
            deviant.submit(counter.rules.start(Records.NO_TERM), null);
            scenario.runFor(3 * SECOND_NS);
            Scenario.demand("S-08", deviant.hasDiverged(), "the odd host reports its results");
            MachineHost rolledBack = counter.replace(deviant);
            counter.await("the new host", rolledBack::isIdle);
            scenario.runFor(10 * SECOND_NS);
        }
        counter.finish();
    }

    void shouldLetTheOddHostWriteIfNoOtherCan(Scenario scenario) {
        MachineWorkload counter = new MachineWorkload(scenario.cluster, 1);
        counter.awaitLeader();
        scenario.runFor(SECOND_NS);
        counter.host(0).failsSnapshots = true;
        counter.host(1).failsSnapshots = true;
        counter.host(2).counter.deviates = true;
        counter.host(0).submit(counter.rules.start(Records.NO_TERM), null);
        scenario.runFor(15 * SECOND_NS);
        Scenario.demand("S-08", !counter.host(0).hasSnapshot(), "the odd host waits for the others");
        scenario.runFor(45 * SECOND_NS);
        Scenario.demand("S-10", counter.host(0).hasSnapshot(), "the odd host writes a snapshot");
        // A new host would now restore the odd state.
        for (int i = 0; i < 3; i++) {
            counter.kill(counter.host(i));
        }
    }

    void shouldKeepTheVersionOfARollingUpgrade(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        counter.deployedVersion = 1;
        for (int i = 0; i < 3; i++) {
            MachineHost upgraded = counter.replace(counter.host(i));
            counter.await("the new host", upgraded::isIdle);
            snapshot(scenario, counter, Defect.NONE);
        }
        counter.host(0).upgrade();
        snapshot(scenario, counter, Defect.NONE);
        counter.finish();
        assertTrue(counter.host(0).version() == 1);
    }

    void shouldAdvanceTheTimeAfterAClockWasAhead(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        MachineHost leader = counter.awaitLeader();
        long yearMs = 365 * 86_400_000L;
        leader.machine.wallClockOffsetMs += yearMs;
        leader.submit(counter.rules.start(Records.NO_TERM), null);
        counter.await("the result", leader::isIdle);
        leader.machine.wallClockOffsetMs -= yearMs;
        scenario.runFor(5 * SECOND_NS);
        counter.host(1).submit(counter.rules.start(Records.NO_TERM), null);
        counter.finish();
    }

    void shouldKeepTheFirstSnapshotOfARecreatedTopic(Scenario scenario) {
        MachineWorkload counter = start(scenario);
        snapshot(scenario, counter, Defect.NONE);
        snapshot(scenario, counter, Defect.NONE);
        counter.recreateSnapshots();
        snapshot(scenario, counter, Defect.NONE);
        counter.finish();
    }

    /** Starts hosts that write snapshots only on request. */
    static MachineWorkload start(Scenario scenario) {
        MachineWorkload counter = new MachineWorkload(scenario.cluster, MachineWorkload.ON_REQUEST);
        counter.awaitLeader();
        return counter;
    }

    /** Makes the first host submit a command and then write a snapshot. */
    static void snapshot(Scenario scenario, MachineWorkload counter, Defect defect) {
        MachineHost writer = counter.host(0);
        writer.submit(counter.rules.start(Records.NO_TERM), null);
        counter.defects.add(defect);
        writer.requestSnapshot();
        counter.await("the snapshot", () -> counter.defects.isEmpty() && writer.isIdle());
        scenario.runFor(SECOND_NS);
    }
}
