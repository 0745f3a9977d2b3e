package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the simulated cluster works without faults and is deterministic. */
@Tag("slow")
class SimClusterTest {
    @Test
    void shouldCommitAndReadEverythingWithoutFaults() {
        SimResult result = new SimRun(1, Parameters.plain(), List.of(), false).run();

        assertTrue(result.violation() == null, () -> "violation=" + result.violation());
        assertTrue(result.acks() >= 500, () -> "acks=" + result.acks());
        assertEquals(0, result.leaderChanges());
    }

    // Another JVM has different hash orders and clocks. Seed 26 was chosen to cover the retry of an election.
    @Test
    @Tag("long")
    void shouldGiveTheSameTraceInAnotherProcess() throws Exception {
        Process process = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "io.tidemark.sim.Simulate",
                        "--seed",
                        "26",
                        "--no-shrink")
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);

        long hash = SimRun.of(26, false).run().hash();
        String trace = "trace " + Long.toHexString(hash);
        assertTrue(output.contains(trace), () -> "wanted=" + trace + ", output=" + output);
    }

    @Test
    void shouldGiveTheSameTraceForTheSameSeed() {
        SimResult first = SimRun.of(7, false).run();
        SimResult second = SimRun.of(7, false).run();
        SimResult other = SimRun.of(8, false).run();

        assertEquals(first.hash(), second.hash());
        assertEquals(first.steps(), second.steps());
        assertNotEquals(first.hash(), other.hash());
    }
}
