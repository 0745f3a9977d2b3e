package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One seed for {@code ./verify}. {@link SimulatorTest} runs many. */
@Tag("slow")
class SimulatorSampleTest {
    @Test
    @Tag("sample-seed")
    void shouldKeepEveryPromiseUnderFaults() {
        assertEquals(0, Simulate.run("--seed", "1"));
    }
}
