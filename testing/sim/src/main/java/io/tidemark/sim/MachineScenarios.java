package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertFalse;
import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.sim.MachineRules.Increment;
import io.tidemark.sim.MachineSnapshots.Defect;
import io.tidemark.statemachine.core.Records;

/** Hosts of a state machine that restore snapshots or outlive their terms. */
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
        snapshot(scenario, counter, Defect.LOST_MANIFEST);
        snapshot(scenario, counter, Defect.LOST_MANIFEST);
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
        counter.finish();
        assertTrue(late.isRejected());
    }

    /** Starts hosts that write snapshots only on request. */
    static MachineWorkload start(Scenario scenario) {
        MachineWorkload counter = new MachineWorkload(scenario.cluster, Long.MAX_VALUE);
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
