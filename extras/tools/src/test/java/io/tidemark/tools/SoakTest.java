package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One round of the soak on real processes. */
@Timeout(600)
@Tag("slow")
class SoakTest {
    @Test
    @Tag("long")
    void shouldPassARoundOfOverlappingFaults() {
        CommandRun run = CommandRun.of("soak", "--minutes=0.001", "--seed=1031", "--faults=kill,one-way");

        assertEquals(0, run.exitCode(), run.describe());
        for (String expected : List.of(
                "fault=kill count=1",
                "fault=one-way count=1",
                "lost=0 duplicated=0 reordered=0",
                "copiesMissing=0 copiesRepeated=0",
                "leaks=[]")) {
            assertTrue(run.out().contains(expected), run.describe());
        }
    }

    @Test
    @Tag("long")
    void shouldPassOnAnEmbeddedEnsembleWhoseMembersLoseTheirData() {
        CommandRun run = CommandRun.of(
                "soak", "--coordination=embedded", "--minutes=2", "--faults=restore,empty-member,replace-member,kill");

        assertEquals(0, run.exitCode(), run.describe());
        assertTrue(run.out().contains("lost=0 duplicated=0 reordered=0"), run.describe());
    }

    @Test
    void shouldRejectBadOptions() {
        for (String option : List.of(
                "--minutes=0", "--minutes=NaN", "--rate=1", "--faults=x", "--faults=restore", "--coordination=x")) {
            CommandRun run = CommandRun.of("soak", option);

            assertEquals(2, run.exitCode(), run.describe());
        }
    }
}
