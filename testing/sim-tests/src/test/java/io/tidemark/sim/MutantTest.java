package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the simulator detects the deliberate bugs in {@code mutants.txt}: a sample, or all with
 * {@code -Dtidemark.long=true}.
 */
@Tag("slow")
class MutantTest {
    private static final List<String> SAMPLE = List.of(
            "high-watermark-over-stored-isr-only",
            "elect-after-loss",
            "group-reply-before-commit",
            "repair-without-consent");

    @Test
    void shouldKillTheSelectedMutants() {
        List<String> selected = Boolean.getBoolean("tidemark.long")
                ? Mutants.all().stream().map(Mutant::name).toList()
                : SAMPLE;

        List<String> survivors = selected.parallelStream()
                .filter(name -> Simulate.run("--mutant", name) != 0)
                .toList();

        assertEquals(List.of(), survivors, "replay with ./tidemark simulate --mutant NAME");
    }
}
