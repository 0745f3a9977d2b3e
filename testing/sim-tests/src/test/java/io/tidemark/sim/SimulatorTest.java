package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs fixed seeds, so that results are reproducible. {@code ./tidemark simulate} runs random ones. */
@Tag("c2")
@Tag("slow")
class SimulatorTest {
    /** The number of runs that must count towards coverage. */
    private static final int SEEDS =
            Integer.getInteger("tidemark.sim.seeds", Boolean.getBoolean("tidemark.long") ? 1000 : 1);

    /** The number of runs that reach every listed rare state together. */
    private static final int SEEDS_FOR_RARE_STATES = 150;

    private static final long FIRST = Long.getLong("tidemark.sim.seed", 1000);

    // Runs with too little activity are replaced.
    @Test
    void shouldKeepEveryPromiseUnderFaults() {
        Simulate simulate = new Simulate();

        int seeds = 0;
        while (simulate.counting() < SEEDS && seeds < 2 * SEEDS) {
            int missing = SEEDS - (int) simulate.counting();
            assertEquals(0, simulate.runAll(FIRST + seeds, missing, false, true));
            seeds += missing;
        }
        assertEquals(List.of(), SEEDS < SEEDS_FOR_RARE_STATES ? List.of() : simulate.neverReached());
        assertTrue(simulate.counting() >= SEEDS, () -> "counting=" + simulate.counting());
    }

    @Test
    @Tag("long")
    void shouldKeepEveryPromiseOnWindows() {
        String seeds = System.getProperty("tidemark.sim.windows", Boolean.getBoolean("tidemark.long") ? "100" : "1");

        assertEquals(0, Simulate.run("--windows", "--seed", "1", "--seeds", seeds));
    }

    // Each seed has exposed a bug in the product or the simulator, the last one most recently. Protocol changes alter a
    // seed's timing but not its configuration or fault plan.
    static LongStream pastFailures() {
        long[] seeds = {
            1, 2, 12, 51, 206, 1004, 1013, 1052, 1164, 1189, 1261, 2044, 700027, 2149733, 20000110, 20001137, 30000315,
            30000962, 30001155, 40000249, 72000102, 81000533, 81001135, 83001127, 89000056, 89000058, 89000087,
            89000139, 90000614, 130000014, 130000262, 140000268, 150000759, 160000449, 161000102, 162001609, 163002419,
            163004897, 164000403, 165000045, 165001201, 170000180, 180002557, 190001987, 190002352, 220000807,
            220000843, 230000497, 230000611, 230002986, 230004225, 240003988, 270005894, 760000981, 910000379,
            310000853, 811231361, 811231497, 990200593, 990200723, 990400859, 1280
        };
        return Arrays.stream(seeds)
                .skip(Math.max(0, seeds.length - Integer.getInteger("tidemark.sim.past", seeds.length)));
    }

    @ParameterizedTest
    @MethodSource("pastFailures")
    @Tag("long")
    void shouldPassSeedsThatOnceFailed(long seed) {
        assertEquals(0, Simulate.run("--seed", Long.toString(seed)));
    }

    @Test
    void shouldExplainWrongArguments() {
        assertEquals(2, Simulate.run("--nonsense"));
        assertEquals(2, Simulate.run("--seed", "one"));
        assertEquals(2, Simulate.run("--seeds", "0"));
        assertEquals(2, Simulate.run("--mutant", "nobody"));
        assertTrue(Mutants.all().size() >= 29);
    }
}
