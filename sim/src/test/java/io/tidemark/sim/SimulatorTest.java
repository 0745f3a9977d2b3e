package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Seeds: the same ones each time, so that a change is judged by itself. Fresh ones: {@code ./tidemark simulate}. */
class SimulatorTest {
    /** How many runs must say something; more of them by the property {@code tidemark.sim.seeds}. */
    private static final int SEEDS = Integer.getInteger("tidemark.sim.seeds", 300);

    private static final long FIRST = Long.getLong("tidemark.sim.seed", 1000);

    // Whole brokers under faults: no invariant breaks, after the faults the cluster comes to rest, and every rare state
    // that is wanted was reached. For a run that says little another one is made.
    @Test
    void shouldKeepEveryPromiseUnderFaults() {
        Simulate simulate = new Simulate();

        int seeds = 0;
        while (simulate.counting() < SEEDS && seeds < 2 * SEEDS) {
            int missing = SEEDS - (int) simulate.counting();
            assertEquals(0, simulate.runAll(FIRST + seeds, missing, false, true));
            seeds += missing;
        }
        assertEquals(List.of(), SEEDS < 300 ? List.of() : simulate.neverReached());
        assertTrue(simulate.counting() >= SEEDS, () -> "counting=" + simulate.counting());
    }

    // Each seed here once broke something. In the product:
    // 1: a diverged log was thrown away; 2: ISR flapping after an idle time; 51: a lost registration could not be
    // repeated; 1004: a high watermark was never told; 1013: a refusal with a text ended the client; 1261: a
    // segment's cut was lost with the power; 2044: a log that could not be opened stayed mapped; 700027: a folder
    // without a topic was left for ever; 30000315: what was appended after a loss passed for committed; 40000249:
    // closing a log whose mapping failed threw an Error; 72000102: a batch passed for not stored that an earlier
    // leader had, which led again; 81000533: a reader was told too late an offset of a loss, as its leader had
    // missed a whole epoch; 81001135: an idle follower that was held for dead for a moment never came back into
    // the ISR; 130000014: a damaged log was opened again instead of fetched, since its broker had not heard who
    // leads; 140000268: a folder that could not be closed cleanly did not say why; 150000759: nobody could replace
    // the only complete replica, which was damaged; 163002419: nobody told of a deletion, since the next
    // controller had never known the topic; 163004897: an empty log took an answer that was meant for the damaged
    // one before it; 190002352, 240003988: an empty log took the place of a damaged one although its broker could
    // still be elected by it; 220000807: a leader that had started at another address was held for dead, since
    // nobody answered at the one before; 220000843: a write that only named new logs put off the one that said
    // what was forced, so that damage behind a power failure passed for a torn end; 230000611, 230002986: the
    // damaged log of a replica that was moved away was never deleted; 270005894: that a folder belongs to another
    // broker was not told, as it could not be closed cleanly either.
    // In the simulator itself, as the others did:
    // 2149733, 83001127: it missed what a leader commits in the step in which its log fails, or its broker;
    // 89000056: it took an answer that was on its way for a write that nobody answers; 90000614: it took a cluster
    // for quiet whose new leader was about to say what is lost; 130000262: a truncation that a full disk refused
    // looked like a failure without a fault; 160000449: a slow follower was not given the time that it needed;
    // 161000102: a broker that had stood still heard the coordination service in another order; 162001609: records
    // that were given up before excused what came after; 164000403: what a follower appended right before its log
    // failed was not known; 165000045: a topic that no disk takes was made after the operator had looked for one;
    // 165001201: a wish was met after all had come to rest; 170000180: a leader that had stood still since before
    // a loss seemed to commit what was lost; 180002557: who went on before its time heard late what had come
    // meanwhile; 190001987: nobody had seen what a recovery forced, as the log could not be opened after it;
    // 230000497: a cluster was taken for quiet in which brokers were still asked about one that had been refused;
    // 230004225: a leader that had just ended its life, but whose lanes did not know it yet, was taken for one
    // that lives.
    @ParameterizedTest
    @ValueSource(
            longs = {
                1, 2, 12, 51, 206, 1004, 1013, 1052, 1164, 1189, 1261, 2044, 700027, 2149733, 20000110, 20001137,
                30000315, 30000962, 30001155, 40000249, 72000102, 81000533, 81001135, 83001127, 89000056, 89000058,
                89000087, 89000139, 90000614, 130000014, 130000262, 140000268, 150000759, 160000449, 161000102,
                162001609, 163002419, 163004897, 164000403, 165000045, 165001201, 170000180, 180002557, 190001987,
                190002352, 220000807, 220000843, 230000497, 230000611, 230002986, 230004225, 240003988, 270005894
            })
    void shouldPassSeedsThatOnceFailed(long seed) {
        assertEquals(0, Simulate.run("--seed", Long.toString(seed)));
    }

    // The command refuses what it does not know.
    @Test
    void shouldExplainWrongArguments() {
        assertEquals(2, Simulate.run("--nonsense"));
        assertEquals(2, Simulate.run("--seed", "one"));
        assertEquals(2, Simulate.run("--seeds", "0"));
        assertEquals(2, Simulate.run("--mutant", "nobody"));
        assertTrue(Mutants.all().size() >= 29);
    }
}
