package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One seed and one mutant for {@code ./verify}. {@link SimulatorTest} and {@link MutantTest} run many. */
@Tag("slow")
class SimulatorSampleTest {
    @Test
    @Tag("sample-seed")
    void shouldKeepEveryPromiseUnderFaults() {
        assertEquals(0, Simulate.run("--seed", "1"));
    }

    @Test
    @Tag("sample-mutant")
    void shouldKillAMutantThatCommitsTooEarly() {
        assertEquals(0, Simulate.run("--mutant", "high-watermark-over-stored-isr-only"));
    }
}
