package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertEquals;

/** Further cases from public bug reports. */
final class CaseScenarios {
    /** The position in a batch at which its base sequence ends. */
    private static final int SEQUENCE_END = 57;

    // F33, I-18: corruption gives a batch the sequence number of its predecessor. It must not count as a duplicate.
    void shouldNotTreatACorruptBatchAsADuplicate(Scenario scenario) {
        scenario.commit(1);
        scenario.cluster
                .network()
                .changeBit(scenario.client.machine.host, scenario.leader().machine.host, SEQUENCE_END - 1);
        scenario.commit(1);
        assertEquals(2, scenario.log(scenario.leader()).end());
    }
}
